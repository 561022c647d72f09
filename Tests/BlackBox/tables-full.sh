#!/usr/bin/env bash
# runs: optimized
# With a full disk, and at the limit on memory, writes to tables fail with the cause and have no effect. Reads,
# DeleteItem and DeleteTable work, and then writes do again.
lib=$(dirname "${BASH_SOURCE[0]}")/lib
# The namespace has no network from which to install the clients.
bash -c 'source "$0/tables.sh" && require_aws_clients' "$lib" || exit 1
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$lib/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/tables.sh
source "$lib/tables.sh"
require_aws_clients

# fills CAUSE ARGUMENT…: runs the checks at a node with these arguments.
fills() {
    new_port
    start n1 --port "$port" "${cluster_options[@]}" "${@:2}"
    says n1 '^ready ' 60
    "$venv/bin/python" "$root/Tests/BlackBox/tables/full.py" "http://127.0.0.1:$((port + 1))" "$1" ||
        fail "a check has failed while $1" n1.log
    kill_now "$pid"
}

mkdir disk
succeeds mount -t tmpfs -o size=64m none disk
trap 'umount --lazy disk; clean_up' EXIT
fills 'the disk is full' --data-dir disk/data
fills 'memory is nearly used up' --engine memory --memory-limit 160MiB
echo "tables cope with a full disk, and with the memory limit"
