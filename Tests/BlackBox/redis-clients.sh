#!/usr/bin/env bash
# runs: release
# Widespread Redis clients work with their default settings: phpredis and node-redis scan each key once, and the cluster
# client of redis-py survives the death of its only seed. A pipeline that is too large ends with the reason.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
clients=$root/Tests/BlackBox/redis-clients
current=$root/.build/venv-redis
earlier=$root/.build/venv-redis-4
require_packages redis-tools python3-venv php-cli php-redis nodejs node-redis &&
    require_python_package "$current" redis 'redis>=5' && require_python_package "$earlier" redis 'redis==4.6.0' || exit 1

new_port
start mapped --port "$port" --engine memory --redis-advertise proxy.example:6379
says mapped '^ready ' 60
redis-cli -p $((port + 2)) cluster nodes | grep -q ' proxy.example:6379@0 myself' || fail "the address is not advertised"
"$current/bin/python" "$clients/overrun.py" $((port + 2)) >"$folder/overrun.log" 2>&1 &
overrun=$!
started+=("$overrun")

start_cluster 3 0
printf 'SET item:%s value\r\n' {1..60} | redis-cli -p $((ports[1] + 2)) --pipe >/dev/null || fail "no key is written"
printf 'item:%s\n' {1..60} | sort >"$folder/keys"
scans() {
    NODE_PATH=/usr/share/nodejs timeout 120 "$1" "$clients/$2" $((ports[2] + 2)) "$3" | sort | diff - "$folder/keys" \
        >"$folder/out" || fail "$2 with COUNT $3 does not return each key once" "$folder/out"
}
for count in 1 10; do
    scans php scan.php "$count"
    scans node scan.js "$count"
done

# fails_over VENV NODE
fails_over() {
    eventually "$toystore" status --check
    { "$1/bin/python" "$clients/failover.py" $((ports[$2] + 2)) "${pids[$2]}" && ends "${pids[$2]}" 20; } 2>"$folder/out" ||
        fail "a client does not survive the death of n$2" "$folder/out"
}
fails_over "$current" 3
restart 3
fails_over "$earlier" 2

ends "$overrun" 120
grep -q '^-REFUSED .* the rest of it was not executed' "$folder/overrun.log" ||
    fail "a pipeline that is too large does not end with the reason" "$folder/overrun.log"
says mapped 'a Redis connection is closed: more than' 5
echo "phpredis and node-redis scan each key once, and redis-py fails over"
