#!/usr/bin/env bash
# runs: release
# Clients race on plain keys at three healthy nodes, while packets from n1 to n2 take 25 ms, and all others 2 ms. No
# acknowledged write is lost, no value comes back, no siblings arise, and HTTP and Redis agree. A backup after racing
# puts of large values is restored whole. racing-writes/cluster.py says how the script copes with a machine that stalls.
# shellcheck source=Tests/BlackBox/lib/archive.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/archive.sh"
# shellcheck source=Tests/BlackBox/lib/proxy.sh
source "$root/Tests/BlackBox/lib/proxy.sh"
export TOYSTORE_MAX_VALUE_SIZE=7MiB PYTHONDONTWRITEBYTECODE=1
clients=$root/Tests/BlackBox/racing-writes

nodes=()
for index in 1 2 3; do
    new_port
    ports[index]=$port
    nodes+=("127.0.1.$index:$port")
done
start_behind_proxy --delay=1:2:25 --delay={2:1,1:3,3:1,2:3,3:2}:2
export TOYSTORE_NODE=${nodes[0]}
settle

holds_all=1
python3 "$clients/races.py" "${nodes[@]}" || holds_all=0

python3 "$clients/large_values.py" put "${nodes[@]}" || fail "the large values cannot be written" n1.log
eventually "$toystore" backup backup
kill_now "${pids[@]}"
serve 4
at 4 "$toystore" restore backup >restore.log 2>&1 || { holds_all=0 && tail -n 5 restore.log; }
python3 "$clients/large_values.py" check "127.0.0.1:${ports[4]}" || holds_all=0
((holds_all)) || fail "racing writes have wrong results in a healthy cluster"
