#!/usr/bin/env bash
# runs: alone
# Clients race on keys whose first owner is n3, while n3 becomes 50 ms away and begins to count as far. The keys get
# another coordinator, and yet no put fails, and none leaves a sibling.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
# shellcheck source=Tests/BlackBox/lib/proxy.sh
source "$root/Tests/BlackBox/lib/proxy.sh"
toystore=${node_program%-node}

nodes=()
for index in 1 2 3; do
    new_port
    ports[index]=$port
    nodes+=("127.0.1.$index:$port")
done
start_behind_proxy --later={1:3,3:1,2:3,3:2}:25
export TOYSTORE_NODE=${nodes[0]}
settle

python3 -B "$root/Tests/BlackBox/racing-writes/turning_far.py" "$proxy" "${nodes[@]}" ||
    fail "racing writes have wrong results while a member turns far" n3.log
