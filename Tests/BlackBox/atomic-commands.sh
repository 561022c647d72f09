#!/usr/bin/env bash
# runs: always
# Conditional writes of the command line are atomic or are refused, and increments add up. Without a majority, neither
# is applied.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
start_cluster 3 0

# gives STATUS PATTERN ARGUMENT…: fails unless toystore ends with this status, and its output matches.
gives() {
    local status=0
    "$toystore" "${@:3}" --timeout 30s >"$folder/out" 2>&1 </dev/null || status=$?
    if ((status != $1)) || ! grep -qE "$2" "$folder/out"; then
        fail "toystore ${*:3} ends with $status, and should end with $1 and print \"$2\"" "$folder/out"
    fi
}
context() { sed -n 's/.*"context" : "\([^"]*\)".*/\1/p' "$folder/out"; }
atomic='"atomic" : true'

racers=()
for index in 1 2 3 1 2 3; do
    options=(--node "127.0.0.1:${ports[index]}" --timeout 30s)
    "$toystore" put name "$index" --if-absent "${options[@]}" >>"$folder/names" 2>&1 &
    racers+=($!)
    "$toystore" increment count "${options[@]}" >>"$folder/sums" 2>&1 &
    racers+=($!)
done
wait "${racers[@]}"
[[ $(grep -c 'has a value already' "$folder/names") == 5 && $(grep -v already "$folder/names") == 'stored “name”: 1 B' ]] ||
    fail "a race does not have one winner" "$folder/names"
[[ $(sort "$folder/sums" | xargs) == '1 2 3 4 5 6' ]] || fail "the increments do not add up" "$folder/sums"
gives 0 '"sum" : "-4"' increment count -10 --json
gives 0 '^1$' increment brief --ttl 1h
gives 0 '"expires"' get brief --json

gives 0 "$atomic" put key a --if-absent --json
gives 0 "$atomic" put key b --if-unchanged --context "$(context)" --w 2 --json
gives 0 "$atomic" delete key --if-unchanged --context "$(context)" --json
gives 0 "$atomic" delete key --if-absent --json
gives 1 'has no value' delete key --if-present
gives 0 "$atomic" put key text --atomic --w 1 --json
gives 1 'not an integer' increment key

gives 2 'waits for 2 of 3 owners' put all a --if-absent --w all
gives 2 'replaces all values' put all c --if-present --context none
gives 2 'waits for 2 of 3 owners' put key a --atomic --w all
gives 2 'leave out --context' put key a --atomic --context none

# The first node's own quorums let plain writes go on without the others.
stop_node 1
restart 1 --read 1 --write 1
says n1 '^ready ' 60
settle
gives 0 . get name --r all --strict
stop_node 2
stop_node 3
is_alone() { (($("$toystore" locate name --json | grep -o '"reachable":false' | wc -l) == 2)); }
eventually is_alone
gives 3 'Nothing was written' increment count
gives 3 'Nothing was written' put new a --if-absent --atomic
gives 3 'Nothing was written' put name a --if-present
gives 3 'Nothing was written' put new a --if-absent
gives 3 'Nothing was written' put one a --if-absent --w 1
gives 3 . put name plain
gives 0 stored put new a
echo "conditions and increments of the command line are atomic, or are refused"
