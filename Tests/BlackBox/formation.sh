#!/usr/bin/env bash
# runs: release
# Three new nodes with the same seeds and --expect 3 form one cluster, although one of them is killed meanwhile. The
# whole cluster starts again after kill -9. New nodes without --expect log what to do.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
command -v curl >/dev/null || fail "curl is missing: install it"

ports=() pids=() seeds=()
for index in 1 2 3; do
    new_port
    ports[index]=$port
    seeds+=(--seed "127.0.0.1:$port")
done
begin() {
    start "node$1" --port "${ports[$1]}" --data-dir "$folder/node$1" "${seeds[@]}" "${@:2}"
    pids[$1]=$pid
}
members() {
    curl -s "$(url "$1")/v1/cluster" | grep -o '"name":"[^"]*"' | sort -u | wc -l
}

for index in 1 2; do begin "$index"; done
for index in 1 2; do says "node$index" 'no seed is a member of a cluster yet.*--expect|does not answer' 20; done
begin 3
says node3 'no seed is a member of a cluster yet.*--expect 3' 20
kill_now "${pids[@]}"
echo "new nodes that know only each other log what to do"

for index in 1 2 3; do begin "$index" --expect 3; done
says node1 'promised to create|leads the creation' 30
kill_now "${pids[1]}"
sleep 0.3
begin 1 --expect 3
for index in 1 2 3; do says "node$index" '^ready .*members=3' 30; done
for index in 1 2 3; do
    (($(members "$index") == 3)) || fail "node$index does not have three members" "$folder/node$index.log"
done
code=$(curl -s -o /dev/null -w '%{http_code}' -X PUT --data hello "$(url 1)/v1/kv/greeting")
[[ $code == 204 ]] || fail "the new cluster answers a put with $code" "$folder/node1.log"
echo "three new nodes have formed one cluster, although one of them was killed meanwhile"

kill_now "${pids[@]}"
for index in 1 2 3; do begin "$index" --expect 3; done
for index in 1 2 3; do says "node$index" '^ready .*members=3' 30; done
for index in 1 2 3; do
    value=$(curl -s "$(url "$index")/v1/kv/greeting")
    [[ $value == hello ]] || fail "node$index gives back \"$value\"" "$folder/node$index.log"
done
echo "the whole cluster has started again"
