#!/usr/bin/env bash
# runs: release
# A node stays within its memory limit while many clients ask for the largest items in every way, or send large bodies
# whose signatures it cannot check yet.
# shellcheck source=Tests/BlackBox/lib/tables.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/tables.sh"
require_aws_clients
# A debug build needs seconds to load these items.
export TOYSTORE_TIMEOUT=30s

# bears LOAD SCHEME ARGUMENT…: puts a load on a node with these arguments.
bears() {
    new_port
    start "$1" --port "$port" --data-dir "$1" --memory-limit 256MiB "${cluster_options[@]}" "${@:3}"
    says "$1" '^ready ' 60
    [[ $2 == http ]] || TOYSTORE_NODE=127.0.0.1:$port new_token keys --aws --read-table ''
    "$venv/bin/python" "$root/Tests/BlackBox/tables/memory.py" "$1" "$2://127.0.0.1:$((port + 1))" "$pid" ||
        fail "the node has not borne the $1" "$1.log"
    kill_now "$pid"
}

succeeds "$toystore" secret secret
admin ca >ca.pem || fail "there is no CA"
bears bodies https --secret-file secret
bears calls http
echo "calls for tables stay within the memory limit"
