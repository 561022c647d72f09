#!/usr/bin/env bash
# runs: release
# Two nodes of a user without privileges form a cluster, and serve requests.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
if ((EUID != 0)); then
    echo "skipped: the nodes of all other scripts have no privileges"
    exit 0
fi
user=(setpriv --reuid 65534 --regid 65534 --clear-groups --no-new-privs)

# The folder of the programs may be closed to this user.
cp "$node_program" "$folder/program"
node_program=$folder/unprivileged
printf '#!/bin/sh\nexec %s "%s" "$@"\n' "${user[*]}" "$folder/program" >"$node_program"
chmod +x "$node_program"
chown -R 65534:65534 "$folder"

new_port
first=$port
start n1 --port "$first" --data-dir "$folder/n1"
says n1 '^ready ' 30
new_port
start n2 --port "$port" --data-dir "$folder/n2" --seed "127.0.0.1:$first"
says n2 '^ready ' 30

curl -sSf -X PUT --data-binary hello "http://127.0.0.1:$((first + 1))/v1/kv/greeting" 2>"$folder/curl.log" ||
    fail "a write fails" "$folder/curl.log"
read=$(curl -sSf "http://127.0.0.1:$((port + 1))/v1/kv/greeting" 2>"$folder/curl.log")
[[ $read == hello ]] || fail "the other node returns \"$read\" instead of \"hello\"" "$folder/curl.log"
echo "nodes without privileges form a cluster and serve requests"
