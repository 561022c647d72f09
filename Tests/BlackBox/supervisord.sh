#!/usr/bin/env bash
# runs: release
# Three nodes run under Debian's supervisor with tools/supervisord.conf. Nodes that are killed with -9 come back with
# their data, and none remains when supervisord ends. The file names its ports, so the test has a network of its own.
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
source "$here/../../tools/lib/install.sh"
supervisor=$here/../../.build/packages/supervisor
require_packages python3 python3-pkg-resources curl && unpack_package supervisor "$supervisor" || exit 1
source "$here/lib/namespace.sh"
source "$here/lib/nodes.sh"
toystore=$(dirname "$node_program")/toystore

mkdir "$folder/tools" "$folder/.build"
cp "$root/tools/supervisord.conf" "$folder/tools"
ln -s "$(cd "$(dirname "$node_program")" && pwd)" "$folder/.build/release"
export PYTHONPATH=$supervisor/usr/lib/python3/dist-packages
control() { "$supervisor/usr/bin/supervisorctl" -c "$folder/tools/supervisord.conf" "$@"; }

"$supervisor/usr/bin/supervisord" -c "$folder/tools/supervisord.conf" >"$folder/supervisord.log" 2>&1 </dev/null &
supervisord=$!
# SIGKILL would leave its nodes running.
trap 'kill -TERM "$supervisord" 2>/dev/null; wait "$supervisord"; clean_up' EXIT

# has_started NODE COUNT: the node has become ready that often.
has_started() { (($(grep -c '^ready ' "$folder/.build/supervised-node$1.log") >= $2)); }
all_there() { [[ $(curl -s -m 30 "http://127.0.0.1:7411/v1/kv/[1-50]?r=all") == "$(printf 'value%.0s' {1..50})" ]]; }
ids() { "$toystore" status --wide | awk '/^node/ { print $NF }'; }

for node in 0 1 2; do eventually has_started "$node" 1; done
eventually "$toystore" status --check
eventually curl -sf --fail-early -m 30 -X PUT --data value "http://127.0.0.1:7401/v1/kv/[1-50]?w=all"
members=$(ids)
for port in 7403 7413 7423; do port_taken "$port" || fail "the atomic Redis port $port is off"; done

control signal KILL toystore:node1 >"$folder/control.log" || fail "node1 cannot be killed" "$folder/control.log"
eventually has_started 1 2
eventually all_there
# With all nodes gone, the data can only come from the disks.
control signal KILL 'toystore:*' >"$folder/control.log" || fail "the nodes cannot be killed" "$folder/control.log"
eventually has_started 0 2
eventually has_started 1 3
eventually has_started 2 2
eventually all_there
[[ -n $members && $(ids) == "$members" ]] || fail "the nodes have come back as other members"

kill -TERM "$supervisord"
ends "$supervisord" 60
(($(grep -c 'stopped: node. (exit status 0)' "$folder/supervisord.log") == 3)) ||
    fail "not all nodes have stopped cleanly" "$folder/supervisord.log"
echo "supervisord restarts one killed node, and then all three: 50 of 50 keys are there"
