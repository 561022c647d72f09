#!/usr/bin/env bash
# runs: release
# Members come and go while all keys can be read: one leaves and its process ends by itself, another is told to stay.
# New nodes take the places of a failed member and of a running one, and get exactly their shares. A removed node does
# not start again. Another new node waits until an operator admits it.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
keys=200
start_cluster 5 "$keys"

# all_there: every key has its value, whichever node is asked.
all_there() {
    local key port
    for ((key = 0; key < keys; key++)); do
        port=$((ports[1 + key % 2] + 1))
        [[ $(curl -s -m 5 "http://127.0.0.1:$port/v1/kv/$key") == "value $key" ]] || fail "key $key is lost" "$folder/n1.log"
    done
}
# owned NAME: the number of partitions that a running member owns.
owned() { "$toystore" status | awk -v name="$1" '$1 == name && $3 == "up" { print $4 }'; }

# -- Leaving --

"$toystore" leave n5 --stop >"$folder/leave.log" 2>&1 || fail "n5 cannot leave" "$folder/leave.log"
ends "${pids[5]}" 20
((status == 0)) || fail "n5 ended with $status" "$folder/n5.log"
grep -q 'this node has left the cluster' "$folder/n5.log" || fail "n5 does not log that it has left" "$folder/n5.log"
rm -r "$folder/n5"
settle
all_there
cancel() {
    curl -s -m 5 -o "$folder/cancel.json" -w '%{http_code}' -H 'Content-Type: application/json' \
        -d "{\"leave\":\"$1\"}" "$(url 1)/v1/cluster/cancel"
}
[[ $(cancel n5) == 409 ]] || fail "n5 has left, but can stay" "$folder/cancel.json"

# A frozen member keeps n4 from leaving, so there is time to cancel that.
kill -STOP "${pids[2]}"
"$toystore" leave n4 >"$folder/leave.log" 2>&1 || fail "n4 cannot be told to leave" "$folder/leave.log"
[[ $(cancel n4) == 202 ]] || fail "n4 cannot stay" "$folder/cancel.json"
kill -CONT "${pids[2]}"
says n4 'this node stays in the cluster' 20
settle
all_there

# -- Replacing --

before=$(owned n3)
kill_now "${pids[3]}"
new_port
start n6 --port "$port" --data-dir "$folder/n6" --seed "127.0.0.1:${ports[1]}" --replace n3
says n6 '^ready ' 60
settle
all_there
[[ $(owned n6) == "$before" ]] || fail "n3 owned $before partitions, and n6 owns $(owned n6)" "$folder/n6.log"

# A member that is running hands over its data first.
before_alive=$(owned n4)
new_port
start n7 --port "$port" --data-dir "$folder/n7" --seed "127.0.0.1:${ports[1]}" --replace n4
says n7 'n4, which hands over its data and leaves' 30
says n7 '^ready ' 60
"$toystore" leave n4 --stop >"$folder/leave.log" 2>&1 || fail "n4 cannot be stopped" "$folder/leave.log"
ends "${pids[4]}" 20
((status == 0)) || fail "n4 ended with $status" "$folder/n4.log"
settle
all_there
[[ $(owned n7) == "$before_alive" ]] || fail "n4 owned $before_alive partitions, and n7 owns $(owned n7)" "$folder/n7.log"

start n3 --port "${ports[3]}" --data-dir "$folder/n3" --seed "127.0.0.1:${ports[1]}"
ends "$pid" 20
((status != 0)) || fail "n3 was removed, but started again" "$folder/n3.log"
grep -q 'this node was removed from its cluster' "$folder/n3.log" || fail "n3 does not say why it does not start" "$folder/n3.log"

# -- Waiting --

new_port
waits=(n8 --port "$port" --data-dir "$folder/n8" --seed "127.0.0.1:${ports[1]}" --join manual)
start "${waits[@]}"
says n8 'owns nothing until an operator admits it' 30
reason=$(curl -s -m 5 "http://127.0.0.1:$((port + 1))/readyz")
[[ $reason == *"toystore plan --admit n8 --commit"* ]] || fail "/readyz of n8 does not say what to do: $reason" "$folder/n8.log"
[[ $(curl -s -m 5 "http://127.0.0.1:$((port + 1))/v1/kv/0") == "value 0" ]] || fail "n8 does not forward a read" "$folder/n8.log"
settle
"$toystore" status | grep -q '^n8 .* waiting .* 0  *0 ' || fail "n8 does not wait, or owns partitions" "$folder/n8.log"
"$toystore" plan --admit n8 --commit >"$folder/admit.log" 2>&1 || fail "n8 is not admitted" "$folder/admit.log"
says n8 '^ready ' 60
settle
(($(owned n8) > 0)) || fail "n8 was admitted, but owns nothing" "$folder/n8.log"
kill_now "$pid"
start "${waits[@]}"
says n8 '^ready ' 60
all_there
echo "members leave, stay, and are replaced with their $before and $before_alive partitions: $keys of $keys keys are there"
