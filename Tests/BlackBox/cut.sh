#!/usr/bin/env bash
# runs: release
# Clients with default settings use five members, which are cut into two and three. No condition passes twice, no
# command undoes an acknowledged write, and no write that cannot work is acknowledged. Then only one link is cut, and no
# deleted value comes back.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
# shellcheck source=Tests/BlackBox/lib/proxy.sh
source "$root/Tests/BlackBox/lib/proxy.sh"
export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$root/Tests/BlackBox/racing-writes
toystore=$(dirname "$node_program")/toystore

nodes=()
for index in 1 2 3 4 5; do
    new_port
    ports[index]=$port
    nodes+=("127.0.1.$index:$port")
done
new_port
control=$port
start_proxy 5 --west 1 --west 2 --round-trip 0 --control "$control"
for index in 1 2 3 4 5; do start_proxied "$index" --partitions 64 --expect 3; done
for index in 1 2 3 4 5; do says "n$index" '^ready ' 120; done
export TOYSTORE_NODE=${nodes[0]}
settle

holds_all=1
python3 "$root/Tests/BlackBox/cut/checks.py" sides "$toystore" "$control" "${nodes[@]}" || holds_all=0
kill_now "$proxy"
start_proxy 5 --between 1 2 --delay 3:2:30 --control "$control"
eventually "$toystore" status --check
python3 "$root/Tests/BlackBox/cut/checks.py" link "$toystore" "$control" "${nodes[@]}" || holds_all=0
((holds_all)) || fail "default settings give wrong results in a cut"
