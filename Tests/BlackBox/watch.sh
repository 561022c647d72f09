#!/usr/bin/env bash
# runs: release
# `toystore watch --prefix` misses no final state, deletes included, while the node that it reads from is killed, a
# member joins and another leaves. A watch resumes from a cursor, and keys are listed in their order.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
start_cluster 3 0
export TOYSTORE_NODE=127.0.0.1:${ports[2]}
declare -A expected
round=0

# change: overwrites, deletes and recreates some keys, and creates one that is never written again.
change() {
    local index
    round=$((round + 1))
    for index in 1 2 3 4 5 6 "only$round"; do
        if [[ $index != only* ]] && (((index + round) % 3 == 0)); then
            eventually curl -sf -m 10 -X DELETE "$(url 2 "/v1/kv/w/$index")"
            unset "expected[w/$index]"
        else
            eventually curl -sf -m 10 -X PUT --data "r$round" "$(url 2 "/v1/kv/w/$index")"
            expected[w/$index]=r$round
        fi
    done
    eventually curl -sf -m 10 -X PUT --data other "$(url 2 /v1/kv/other)"
    for index in "${!expected[@]}"; do printf '%s\t%s\n' "$index" "${expected[$index]}"; done |
        LC_ALL=C sort >"$folder/expected"
}
# is_right FILE: succeeds if the lines of a watch add up to the expected keys, by the newest value of each.
is_right() {
    awk -F '\t' '$1 == "value" { map[$2] = $3 } $1 == "absent" { delete map[$2] }
        END { for (key in map) print key "\t" map[key] }' "$1" | LC_ALL=C sort | diff - "$folder/expected"
}
# catches_up WHEN: fails unless the watch still runs, and comes to show the expected keys.
catches_up() {
    local deadline=$((SECONDS + 30))
    until is_right "$folder/watch" >"$folder/out"; do
        kill -0 "$watcher" 2>/dev/null || fail "the watch has ended $1" "$folder/watch.log"
        ((SECONDS <= deadline)) || fail "the watch is wrong $1" "$folder/out"
        sleep 0.1
    done
}
# prints TEXT ARGUMENT…: fails unless toystore prints exactly this.
prints() {
    timeout 30 "$toystore" "${@:2}" >"$folder/out" 2>"$folder/err" || fail "this fails: ${*:2}" "$folder/err"
    [[ $(<"$folder/out") == "$1" ]] || fail "this does not print \"$1\": ${*:2}" "$folder/out"
}

change
# It is given only n1, and has to find the other members by itself.
"$toystore" watch --prefix w/ --existing --node "127.0.0.1:${ports[1]}" >"$folder/watch" 2>"$folder/watch.log" &
watcher=$!
started+=("$watcher")
catches_up "after its listing"
change
catches_up "in a healthy cluster"

change
kill_now "${pids[1]}"
change
catches_up "after its node was killed"
restart 1
says n1 '^ready ' 60

new_port
start n4 --port "$port" --data-dir "$folder/n4" --seed "$TOYSTORE_NODE"
deadline=$((SECONDS + 60))
until change && grep -q '^ready ' "$folder/n4.log" && "$toystore" wait --at-most 200ms &>/dev/null; do
    ((SECONDS <= deadline)) || fail "n4 does not join" "$folder/n4.log"
done
catches_up "after n4 has joined"

eventually "$toystore" leave n3
deadline=$((SECONDS + 60))
until change && "$toystore" wait --at-most 200ms &>/dev/null; do
    ((SECONDS <= deadline)) || fail "n3 does not leave" "$folder/n3.log"
done
stop_node 3
change
catches_up "after n3 has left"

prints "$(<"$folder/expected")" keys --prefix w/ --values
prints "$(echo other && cut -f1 "$folder/expected")" keys --sorted
prints "$(cut -f1 "$folder/expected" | grep '^w/[2-5]$' | tac)" keys --from w/2 --to w/6 --reverse

"$toystore" watch other --json --count 1 >"$folder/first" 2>&1 || fail "a key cannot be watched" "$folder/first"
cursor=$(sed -n 's/.*"cursor":"\([^"]*\)".*/\1/p' "$folder/first")
eventually "$toystore" put otherwise ignored
eventually "$toystore" put other $'two\nlines'
prints $'value\tother\ttwo\\nlines' watch other --cursor "$cursor" --count 1
echo "a watch follows a prefix through a kill, a join and a leave"
