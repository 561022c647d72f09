#!/usr/bin/env bash
# runs: release
# The script with which the packages start a node switches the atomic Redis port on at base + 3, unless the settings say
# otherwise.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
launcher=$root/tools/lib/release/with-atomic-port

# gets PORT OPTION…: a node with these options has this atomic port, or this port of the `kind`.
kind=atomic
gets() {
    "$launcher" "$node_program" --print-config "${@:2}" >"$folder/config.log" 2>&1
    grep -q "redis-$kind-port: $1\$" "$folder/config.log" ||
        fail "with the options ${*:2}, the $kind port is not $1" "$folder/config.log"
}
gets 7403
gets 8003 --port 8000
TOYSTORE_PORT=8000 gets 8003
echo 'port: 9000' >"$folder/node.yaml"
gets 9003 --config "$folder/node.yaml"
echo 'redis-atomic-port: 6379' >>"$folder/node.yaml"
gets 6379 --config "$folder/node.yaml"
gets 6379 --redis-atomic-port=6379
TOYSTORE_REDIS_ATOMIC_PORT=0 gets 0
gets none --http-port 7403
gets none --port 65533
gets 7403 --redis-sentinel-port 26379

kind=sentinel
new_port
export TOYSTORE_PORT=$port
gets none
export WITH_SENTINEL_PORT=yes
gets $((port + 4))
gets $((port + 4)) --redis-atomic-port 6379
gets 0 --redis-sentinel-port 0
gets none --redis-atomic-port 0
gets none --redis-atomic-port $((port + 4))

"$launcher" "$node_program" --port none >"$folder/node.log" 2>&1
(($? == 2)) || fail "invalid settings do not give the status 2" "$folder/node.log"
echo "the atomic port follows the base port, and yields to the settings"
