#!/usr/bin/env bash
# runs: always
# Conditions and increments over HTTP are atomic across nodes. Without a majority, each kind of write does what the
# manual says.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"

# With five members, plain writes go on while two owners of a key are down.
start_cluster 5 0
# Otherwise, the shell would report that the checks have killed two of them.
disown "${pids[@]}"
members=()
for index in 1 2 3 4 5; do members+=("n$index:$((ports[index] + 1)):${pids[index]}"); done
python3 -B "$root/Tests/BlackBox/atomic-http/checks.py" "${members[@]}" || fail "a check has failed" "$folder/n1.log"
