#!/usr/bin/env bash
# runs: release
# Two of three members lose their disks, one after the other, and start again as new members. Once the old ones are
# removed, all keys can be read and written again, and every member has its data.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
keys=100
start_cluster 3 "$keys"

for index in 2 3; do
    kill_now "${pids[index]}"
    rm -rf "$folder/n$index"
    start "n$index" --port "${ports[index]}" --data-dir "$folder/n$index" --seed "127.0.0.1:${ports[1]}"
    # Until the others have noticed that the old member cannot be reached.
    sleep 5
done
if "$toystore" wait --at-most 5s 2>"$folder/waiting.log"; then
    fail "the new members do not need the removal of the old ones, so this script shows nothing"
fi
grep -q 'n2, n3 cannot be reached: start or remove them' "$folder/waiting.log" ||
    fail "wait does not say what to do" "$folder/waiting.log"
says n3 'this node waits for n2, n3, .* toystore remove n2 n3' 20

"$toystore" plan --remove n2 --remove n3 >"$folder/plan.log" || fail "there is no plan" "$folder/plan.log"
grep -q 'warning: .* lose most of their copies' "$folder/plan.log" || fail "the plan does not warn" "$folder/plan.log"
"$toystore" remove n2 n3 >"$folder/remove.log" 2>&1 || fail "the old members cannot be removed" "$folder/remove.log"
settle
for ((key = 0; key < keys; key++)); do
    port=$((ports[1 + key % 3] + 1))
    [[ $(curl -s -m 5 "http://127.0.0.1:$port/v1/kv/$key") == "value $key" ]] || fail "key $key is lost" "$folder/n1.log"
    curl -sf -m 5 -X PUT --data new "http://127.0.0.1:$port/v1/kv/$key" || fail "key $key cannot be written" "$folder/n1.log"
done
members=$("$toystore" status | grep -c ' up ')
((members == 3)) || fail "there are $members members" "$folder/n1.log"
echo "two of three disks are lost: after the old members are removed, $keys of $keys keys can be read and written"
