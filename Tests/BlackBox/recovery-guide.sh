#!/usr/bin/env bash
# runs: release
# Types every command of Recovery.md in the situation that it is for, and compares all keys, jobs and items afterwards.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
# shellcheck source=Tests/BlackBox/lib/three-kinds.sh
source "$root/Tests/BlackBox/lib/three-kinds.sh"
require_packages jq || exit 1

guide=$root/Modules/Guides/Recovery.md
{
    tr '\n' ' ' <"$guide" | grep -oP '\x60toystore \K[^\x60]+'
    grep -oP '^    toystore \K[^#]*[^# ]' "$guide"
} | tr -s ' ' | grep -vx remove | sort -u >commands
cp commands untyped
declare -A meaning=([N]=0 [NAME]=orders [FILE]=jobs.jsonl [DIR]=other-side [KEY]=victim ["''"]='')
with_atomic_port=1
export TOYSTORE_TIMEOUT=30s

# typed STATUS COMMAND [OPTION…]: runs a command of the guide, with the options that its text asks for.
typed() {
    local word words arguments=()
    grep -qxF -- "$2" commands || fail "the guide does not have: toystore $2"
    grep -vxF -- "$2" untyped >rest
    mv rest untyped
    read -ra words <<<"$2"
    for word in "${words[@]}"; do arguments+=("${meaning[$word]-$word}"); done
    "$toystore" "${arguments[@]}" "${@:3}" >out 2>&1
    [[ $? == "$1" ]] || fail "this has not ended with $1: toystore $2" out
}

use() { at=$1 && export TOYSTORE_NODE=127.0.0.1:${ports[$1]}; }
data() {
    "$toystore" keys --sorted | while read -r key; do echo "$key: $(curl -sS -m 60 "$(url "$at" "/v1/kv/$key")")"; done
    atomic "$at" 'LRANGE jobs 0 -1'
    dynamo "$at" Scan '{"TableName": "orders"}' | jq -cS '.Items[]' | sort
}
is_unchanged() { diff expected <(data); }
# recovered WHAT: fails unless the cluster is healthy, and has the data in the file `expected`.
recovered() {
    eventually is_unchanged
    eventually "$toystore" status --check
    typed 0 'status --check'
    is_whole
    echo "$1"
}

# new_cluster COUNT: ends the nodes, and starts others.
new_cluster() {
    ((${#pids[@]})) && kill_now "${pids[@]}"
    rm -rf n? && pids=()
    start_cluster "$1" 0
    use 1
}
lose_disks() { for index in "$@"; do kill_now "${pids[index]}"; rm -r "n$index"; done; }
# damage: restarts the members with a changed byte in each marked value.
damage() {
    for index in 1 2 3; do stop_node "$index"; done
    for index in 1 2 3; do spoil "$index" && restart "$index"; done
    settle
}

pids=()
new_cluster 3
fill 1 20
data >expected
(($(wc -l <expected) == 41)) || fail "the data cannot be read" expected
typed 0 status

lose_disks 3
refused 1 'not known: the plain keys of n3' "$toystore" repair --lost
restart 3 --seed "$TOYSTORE_NODE" --replace n3
says n3 '^ready ' 60
typed 0 wait
recovered "one disk is lost, and the node replaces its member"
lose_disks 3
restart 3 --seed "$TOYSTORE_NODE"
has_member() { "$toystore" status | grep -E "^n3\S* +127\S+ +($1)"; }
eventually has_member 'down|dead'
eventually has_member 'up|joining|waiting'
typed 0 'remove n3'
typed 0 wait
recovered "one disk is lost, and the node has joined without --replace"

lose_disks 2 3
for index in 2 3; do restart "$index" --seed "$TOYSTORE_NODE" --replace "n$index"; done
for index in 2 3; do says "n$index" 'toystore remove n2 n3' 60; done
typed 0 'remove n2 n3' --force fewer-copies
typed 0 'wait --members 3'
typed 0 'repair --lost'
typed 0 'repair --accept-loss'
typed 0 tables
recovered "two disks are lost"

succeeds "$toystore" put victim MARKED --w all
damage
typed 1 'repair --lost'
grep -q victim out || fail "the damaged key is not named" out
typed 1 'export keys.jsonl --skip-lost'
(($(grep -c '"values"' keys.jsonl) == 20)) || fail "the export lacks intact keys" keys.jsonl
typed 0 'locate KEY'
typed 0 'repair --accept-loss'
recovered "a key is damaged at all owners"

# The marked values are large, so that each has a page of its own.
succeeds "$toystore" backup nightly
meaning[PLACE]=nightly
large=MARKED$(printf %050000d 0)
mark() {
    succeeds dynamo 1 PutItem '{"TableName": "orders", "Item": {"id": {"S": "marked"}, "text": {"S": "'"$large"'"}}}'
    prints '^\+OK$' atomic 1 "SET marked $large"
    damage
    typed 1 'repair --lost'
}
mark
typed 0 'restore PLACE --table NAME --replace'
typed 0 'restore PLACE --atomic-db N --replace'
recovered "a table and a database return to a backup"
mark
typed 1 'export orders.jsonl --table orders'
typed 1 'export jobs.jsonl --atomic-db 0'
typed 0 'import FILE --atomic-db N --replace'
typed 0 'repair --accept-loss --gaps-only'
recovered "a table and a database keep what is left"

for key in cart/7 cart/8; do succeeds "$toystore" put "$key" kept --w all; done
stop_node 2 && cp -a n2 image && restart 2
for key in cart/7 cart/8; do eventually "$toystore" delete "$key"; done
eventually "$toystore" reap --now
stop_node 2 && rm -r n2 && mv image n2 && restart 2 --seed "$TOYSTORE_NODE"
meaning[HOST]=127.0.0.1:${ports[2]}
has_quarantine() { "$toystore" status | grep 'n2 has 2 keys in its quarantine'; }
eventually has_quarantine
typed 0 'quarantine --node HOST'
typed 0 'quarantine --node HOST --restore cart/7'
typed 0 'quarantine --node HOST --discard --all'
sed -i '1i cart/7: kept' expected
recovered "a disk comes from an image"

# A new cluster stands for the side that gets the keys of the other one.
rm keys.jsonl
typed 0 'backup DIR'
typed 1 'export keys.jsonl'
cluster_options+=(--archive "$folder/archive" --archive-every 1s)
new_cluster 6
typed 0 'import keys.jsonl'
diff <(head -n 21 expected) <(data 2>/dev/null | head -n 21) || fail "the import lacks keys of the other side"
succeeds "$toystore" restore other-side --table orders --atomic-db 0
recovered "the cluster is split"

succeeds "$toystore" wait --archive --at-most 120s
succeeds "$toystore" explain --atomic-db 0
mapfile -t lost < <(grep ^replicas out | grep -oP 'n\K[1-6]')
for index in 1 2 3 4 5 6; do [[ " ${lost[*]} " == *" $index "* ]] || use "$index"; done
lose_disks "${lost[@]}"
eventually "$toystore" remove "${lost[@]/#/n}" --force last-copy
settle
meaning[PLACE]=$folder/archive
typed 1 'repair --lost'
rm keys.jsonl
typed 1 'export keys.jsonl --skip-lost'
typed 0 'restore PLACE --atomic-db N --replace'
typed 0 'restore PLACE --table NAME --replace' --accept-loss
typed 0 "restore PLACE --as-writes ''"
typed 0 'repair --accept-loss'
typed 0 'repair --adopt-archive PLACE'
recovered "all copies of some partitions are lost"

cluster_options=(--event-loops 2)
new_cluster 3
typed 0 'restore PLACE'
recovered "a new cluster has the archive's latest point"

# huge-key.sh has siblings of that size.
succeeds "$toystore" put cart/7 sibling --context none
typed 0 'export --prefix cart/7 cart.jsonl'
[[ $(jq 'select(.key == "cart/7") | .values | length' cart.jsonl) == 2 ]] || fail "the export lacks a sibling" cart.jsonl
typed 0 'put cart/7 VALUE'
sed -i 's|^cart/7: .*|cart/7: VALUE|' expected
recovered "the siblings of a key are saved and replaced"

[[ ! -s untyped ]] || fail "these commands of the guide were not typed" untyped
