#!/usr/bin/env bash
# runs: release
# With a full disk, and at the limit on memory, writes to tables fail with the cause and have no effect. Reads,
# DeleteItem and DeleteTable work, and then writes do again. A restore that fills the disk leaves the old table.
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

rm -r disk/data
new_port
start n1 --port "$port" --data-dir disk/data --disk-reserve 4MiB
says n1 '^ready ' 60
use_tables "$port"
export TOYSTORE_NODE=127.0.0.1:$port TOYSTORE_TIMEOUT=30s
succeeds "$venv/bin/python" "$root/Tests/BlackBox/tables/copies.py" add large
# put NUMBER…: writes items of 300 kB.
put() {
    printf '{"p":{"S":"%s"},"s":{"N":"0"},"v":{"S":"'"$(printf %0300000d 0)"'"}}\n' "$@" |
        "$toystore" import --table large -
}
free_mebibytes() { df -m --output=avail disk | tail -n 1; }
has_room() { (($(free_mebibytes) >= 10)); }
succeeds put {1..60}
succeeds "$toystore" backup backup
succeeds put 61
succeeds fallocate -l $(($(free_mebibytes) - 14))M disk/filler
refused 3 'the disk is full.*The table is unchanged' "$toystore" restore backup --table large --replace
eventually has_room
prints '^exported 61 items' "$toystore" export --table large /dev/null
rm disk/filler
succeeds "$toystore" restore backup --table large --replace
prints '^exported 60 items' "$toystore" export --table large /dev/null
echo "tables cope with a full disk, and with the memory limit"
