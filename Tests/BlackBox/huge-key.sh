#!/usr/bin/env bash
# runs: release
# A key has 76 siblings of 1 MiB, as after a partition of ten members. A join, a hint, a repair, the status, a backup,
# the archive, an export and the quarantine all work with it, and a write replaces it.
# shellcheck source=Tests/BlackBox/lib/archive.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/archive.sh"
toystore=${node_program%-node}
export TOYSTORE_TIMEOUT=60s

# is_whole WHAT INDEX: fails unless a node has all values.
is_whole() {
    at "$2" succeeds "$toystore" export --prefix huge "$2.jsonl"
    [[ $(grep -o '"value":"[^"]*"' "$2.jsonl" | sort | cksum) == "$expected" ]] || fail "$1 has not kept all siblings"
    rm "$2.jsonl"
    echo "$1 keeps all siblings"
}
# shows CONDITION: whether the status meets a condition of jq.
shows() { "$toystore" status --json | jq -ec ".problems, ($1)"; }
joins() { serve "$1" --seed "127.0.0.1:${ports[$2]}" && at "$2" succeeds "$toystore" wait --members 2 --at-most 120s; }

for _ in {1..76}; do echo "\"value\":\"$(head -c $((1 << 20)) /dev/urandom | base64 -w 0)\""; done >values
expected=$(sort values | cksum)
{ printf '{"key":"huge","values":[' && sed 's/.*/{&}/' values | paste -sd , | tr -d '\n' && echo ']}'; } >huge.jsonl
serve 1
export TOYSTORE_NODE=127.0.0.1:${ports[1]}
succeeds "$toystore" import huge.jsonl
joins 2 1
is_whole "a join" 2
eventually shows '[.problems[].message] | length == 1 and (.[0] | startswith("the key “huge” has more than"))'
echo "the status names the key"

# A delete that has seen nothing changes the key, and removes no value.
stop_node 2
eventually shows '[.members[].reachable] | sort == [false, true]'
curl -sf -X DELETE -H 'x-toystore-context: none' "$(url 1)/v1/kv/huge?w=1" || fail "the key cannot be changed" n1.log
curl -sf -X PUT --data small "$(url 1)/v1/kv/small-[1-40]?w=1" || fail "other keys cannot be written" n1.log
eventually shows '[.members[].hintsPending] | add == 41'
serve 2 --archive archive --archive-every 1s
eventually shows '[.members[].hintsPending] == [0, 0]'
eventually "$toystore" repair --now --check
echo "all hints are delivered, and the copies agree"

succeeds "$toystore" backup backup
succeeds "$toystore" wait --archive --at-most 120s
cp -a archive earlier
succeeds "$toystore" put huge small
eventually "$toystore" status --check
[[ $(curl -s "$(url 2)/v1/kv/huge?r=all") == small ]] || fail "a write does not replace the key"
echo "a write replaces the key"
kill_now "${pids[@]}"

serve 3
at 3 succeeds "$toystore" restore earlier
is_whole "a restore of the archive" 3
stop_node 3

serve 4
joins 5 4
at 4 refused 1 'in the quarantine of n4' "$toystore" restore backup --no-revive
at 4 prints '^1 key restored' "$toystore" quarantine --restore huge
is_whole "a backup that is restored from the quarantine" 5
