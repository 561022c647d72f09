#!/usr/bin/env bash
# runs: release
# A node keeps serving if its standard output or standard error cannot be written or is not read: it takes a put,
# answers a get, and stops within 10 s of SIGTERM, with exit code 0. With --log-format json, each line is an object.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
command -v curl >/dev/null || fail "curl is missing: install it"

# A full pipe that nobody reads.
mkfifo "$folder/full"
exec 8<>"$folder/full"
dd if=/dev/zero of="$folder/full" oflag=nonblock conv=notrunc bs=4096 count=64 2>/dev/null

# serves WHAT FORMAT COMMAND…: COMMAND starts the node in "${node[@]}"; it is run in the background.
serves() {
    local what=$1 format=$2 deadline=$((SECONDS + 30)) answer
    shift 2
    new_port
    node=("$node_program" --port "$port" --data-dir "$folder/$port" --log-format "$format" --log-level trace)
    "$@" &
    pid=$!
    started+=("$pid")
    until curl -sf -m 2 -o /dev/null "http://127.0.0.1:$((port + 1))/readyz"; do
        kill -0 "$pid" 2>/dev/null || fail "$what: the node has ended"
        ((SECONDS <= deadline)) || fail "$what: the node does not serve after 30 s"
        sleep 0.05
    done
    curl -sf -m 10 -X PUT --data-binary "$what" "http://127.0.0.1:$((port + 1))/v1/kv/key" || fail "$what: the put failed"
    answer=$(curl -sf -m 10 "http://127.0.0.1:$((port + 1))/v1/kv/key")
    [[ $answer == "$what" ]] || fail "$what: the get gave “$answer”"
    kill -HUP "$pid"
    curl -sf -m 10 -o /dev/null "http://127.0.0.1:$((port + 1))/v1/kv/key" || fail "$what: no get after SIGHUP"
    kill -TERM "$pid"
    ends "$pid" 10
    ((status == 0)) || fail "$what: the node ended with $status"
    echo "served: $what"
}

# all_json FILE PATTERN: each line must be a JSON object, and one must match.
all_json() {
    ! grep -vE '^\{"time":".*\}$' "$1" || fail "these lines are not JSON objects"
    grep -q "$2" "$1" || fail "no line matches $2" "$1"
}

error_full() { exec "${node[@]}" >"$folder/out" 2>/dev/full; }
error_closed() { exec "${node[@]}" >"$folder/out" 2>&-; }
error_abandoned() { exec "${node[@]}" >"$folder/out" 2> >(exec true); }
error_unread() { exec "${node[@]}" >"$folder/out" 2>"$folder/full"; }
output_full() { exec "${node[@]}" >/dev/full 2>"$folder/error"; }
output_closed() { exec "${node[@]}" >&- 2>"$folder/error"; }
output_abandoned() { exec "${node[@]}" > >(exec true) 2>"$folder/error"; }
output_unread() { exec "${node[@]}" >"$folder/full" 2>"$folder/error"; }
all_closed() { exec "${node[@]}" <&- >&- 2>&-; }

for format in json text; do
    serves "standard error is full ($format)" "$format" error_full
    [[ $format == text ]] || all_json "$folder/out" '"message":"ready"'
    serves "standard error is not read ($format)" "$format" error_unread
    serves "standard output is full ($format)" "$format" output_full
    [[ $format == text ]] || all_json "$folder/error" '"message":"stopped"'
done
serves "standard error is closed" json error_closed
serves "the reader of standard error has ended" json error_abandoned
serves "standard output is closed" text output_closed
serves "the reader of standard output has ended" json output_abandoned
serves "standard output is not read" text output_unread
serves "all three descriptors are closed" json all_closed
