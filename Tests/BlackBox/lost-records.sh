#!/usr/bin/env bash
# runs: ci
# A single node has a flipped bit in a key's name, and then a destroyed record. Errors name the damage at once, and the
# commands of Recovery.md lead to a healthy node without a restart.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
# shellcheck source=Tests/BlackBox/lib/three-kinds.sh
source "$root/Tests/BlackBox/lib/three-kinds.sh"

# overwrite TEXT DISTANCE BYTES: changes the log at a distance from a text.
overwrite() {
    local file offset
    IFS=: read -r file offset _ < <(grep -Habo "$1" n1/store/segment-*.log) || fail "the log lacks $1"
    printf %s "$3" | dd of="$file" bs=1 seek=$((offset + $2)) conv=notrunc status=none
}

with_atomic_port=1
start_cluster 1 0
succeeds "$toystore" put victim value
fill 1 20
succeeds dynamo 1 UpdateTable '{"TableName": "orders",
    "StreamSpecification": {"StreamEnabled": true, "StreamViewType": "KEYS_ONLY"}}'
stream() { dynamo 1 DescribeTable '{"TableName": "orders"}' | grep -o '"LatestStreamArn":"[^"]*"'; }
before=$(stream) || fail "the table has no stream"
stop_node 1
overwrite victim 5 l
restart 1
says n1 '^ready ' 60
refused 3 'toystore repair --lost' "$toystore" export broken.jsonl
refused 1 'the key with the token [0-9]+ is damaged' "$toystore" export rest.jsonl --skip-lost
refused 1 'an earlier run has left 1 gap' "$toystore" export rest.jsonl --resume --prefix ''
(($(grep -c '"values"' rest.jsonl) == 20)) || fail "the export lacks intact keys" rest.jsonl
refused 1 'the key with the token [0-9]+ is damaged' "$toystore" repair --lost
prints 'has given up its damaged copies' "$toystore" repair --accept-loss
[[ $(stream) == "$before" ]] || fail "the loss of a plain key has replaced the stream of a table"
is_whole
succeeds has_all 1 20 20 20
echo "a key with a damaged name is listed, left out of an export, and given up"

for value in replaced-value current-value; do succeeds "$toystore" put plain1 "$value"; done
stop_node 1
overwrite replaced-value 0 R
restart 1
says n1 '^ready ' 60
refused 3 'toystore repair --lost' "$toystore" backup refused
succeeds "$toystore" repair --lost
is_whole
echo "damage in a replaced value blocks backups only until the log is examined"

prints '^\+OK \+OK$' atomic 1 'SELECT 1' 'SET small in-the-head'
stop_node 1
overwrite in-the-head 0 I
restart 1
says n1 '^ready ' 60
refused 1 'database 1: .*No key could be read' "$toystore" export nothing.jsonl --atomic-db 1
refused 0 'only what was left' "$toystore" import nothing.jsonl --atomic-db 1 --replace
is_whole
echo "a database of which nothing is left has an empty export, which replaces it"

for key in second third fourth; do succeeds "$toystore" put "$key" value; done
kill_now "${pids[1]}"
overwrite second -30 xxxxxxxxxxxxxxxxxxxxxxxx
restart 1
says n1 '^ready ' 60
prints 'records of unknown keys are lost at n1.*repair --lost' atomic 1 'LLEN jobs'
prints 'records of unknown keys are lost at n1.*repair --lost' dynamo 1 GetItem '{"TableName": "orders", "Key": {"id": {"S": "order1"}}}'
refused 1 'repair --accept-loss' "$toystore" status --check
grep logbook out && fail "the status reports a logbook without an archive"
refused 1 'n1 has lost records of unknown keys' "$toystore" repair --lost
succeeds "$toystore" repair --accept-loss
is_whole
succeeds has_all 1 22 20 20
echo "beside a destroyed record, queues and tables name the damage, and work again once it is given up"
