#!/usr/bin/env bash
# runs: release
# After a random history, a backup and its restore give equal tables, indexes and databases. A restore that is killed
# leaves the old data or the new, whole. Arguments are the seeds.
# shellcheck source=Tests/BlackBox/lib/tables.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/tables.sh"
require_aws_clients
export TOYSTORE_TIMEOUT=30s with_atomic_port=1
(($#)) || set -- 1 2 3

for seed in "$@"; do
    nodes=()
    for name in "source$seed" "target$seed"; do
        new_port
        nodes+=("$port")
        start "$name" --port "$port" --data-dir "$name" --partitions 16
        says "$name" '^ready ' 60
    done
    "$venv/bin/python" "$root/Tests/BlackBox/tables/restores.py" "$seed" "${node_program%-node}" "${nodes[@]}" ||
        fail "the seed $seed has failed"
    kill_now "${started[@]: -2}"
done
echo "random tables and databases are restored whole"
