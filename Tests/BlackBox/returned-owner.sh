#!/usr/bin/env bash
# runs: release
# An owner is killed, misses writes, and returns. Before it has their hints, it coordinates deletes and puts without a
# context, over HTTP and the Redis protocol: no deleted key is left, and no key has siblings.
# shellcheck source=/dev/null disable=SC2154
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"

# The hints are large and their rate is low, so they are still under way during the writes.
flags=(--partitions 64 --transfer-rate 64KiB)
seed=()
for index in 1 2 3; do
    new_port
    ports[index]=$port
    start "n$index" --port "$port" --data-dir "$folder/n$index" "${flags[@]}" ${seed[@]+"${seed[@]}"}
    says "n$index" '^ready ' 60
    seed=(--seed "127.0.0.1:${ports[1]}")
done
toystore=$(dirname "$node_program")/toystore
export TOYSTORE_NODE=127.0.0.1:${ports[1]}
settle
keys=$(url 1)/v1/kv

# all_are STATUS WHAT CURL_ARGUMENT…: checks the status of each of the requests.
all_are() {
    curl -s -m 30 -o /dev/null -w '%{http_code}\n' "${@:3}" | sort | uniq -c >"$folder/statuses"
    [[ $(awk '{print $2}' "$folder/statuses") == "$1" ]] || fail "$2 do not all have the status $1" "$folder/statuses"
}

kill_now "$pid"
eventually curl -sf -m 5 -X PUT -d x "$keys/first?sloppy=false"
all_are 204 "the first puts" -X PUT -d "$(printf %20000s '')" "$keys/{deleted,put,set}[1-20]?sloppy=false"
start n3 --port "${ports[3]}" --data-dir "$folder/n3" "${flags[@]}" "${seed[@]}"
says n3 '^ready ' 60
eventually curl -sf -m 5 -X PUT -d x "$keys/first?w=all"

# n3 coordinates the puts that it receives, and the deletes of a third of the keys.
keys=$(url 3)/v1/kv
all_are 204 "the deletes" -X DELETE "$keys/deleted[1-20]"
all_are 204 "the second puts" -X PUT -d new "$keys/put[1-20]"
exec 3<>"/dev/tcp/127.0.0.1/$((ports[3] + 2))"
for key in {1..20}; do
    printf 'SET set%d new\r\n' "$key" >&3
    read -r -t 30 reply <&3
    [[ $reply == +OK* ]] || fail "SET has the reply $reply"
done
all_are 404 "the deleted keys" "$keys/deleted[1-20]?r=all"
all_are 200 "the replaced keys" "$keys/{put,set}[1-20]?r=all"
[[ -z $("$toystore" keys --strict --prefix deleted) ]] || fail "deleted keys are listed"
echo "writes without a context have replaced all that their coordinator had missed"
