#!/usr/bin/env bash
# runs: ci
# Nodes start on empty directories, as after missing mounts, with settings that were left over. None of them gives up
# data, expels a healthy member, or poses as the cluster.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"

# start_empty INDEX OPTION…: starts a member's node on a new directory.
start_empty() {
    start "n$1" --port "${ports[$1]}" --data-dir "$(mktemp -d -p "$folder")" "${@:2}"
    pids[$1]=$pid
}
# write PREFIX INDEX
write() { succeeds curl -sSf -m 60 -X PUT --data value "$(url "$2" "/v1/kv/$1")[1-50]"; }
has_keys() { (($("$toystore" keys | wc -l) == $1)); }
is_ready() { curl -sf -m 5 "$(url "$1" /readyz)"; }

start_cluster 3 0
seed=(--seed "$TOYSTORE_NODE")
stop_node 1
write first 2
stop_node 2 && stop_node 3
restart 1
for index in 2 3; do start_empty "$index" "${seed[@]}" --replace "n$index" --expect 2; done
for index in 2 3; do says "n$index" 'only be on the disks of n2, n3; .* toystore remove n2 n3' 60; done
# Two nodes that could form a cluster would take less time for that.
sleep 3
grep "create the cluster" n2.log n3.log && fail "the nodes that wait form another cluster"
is_ready 2 && fail "a node that waits is ready"
for index in 2 3; do stop_node "$index" && restart "$index"; done
settle
has_keys 50 || fail "the writes are not back with their disks"
echo "two empty nodes wait, and the disks bring the writes back"

claim='is called as the member n1 of another cluster'
# start_unmounted OPTION…: starts the first node on the directory below its mount.
start_unmounted() {
    with_atomic_port=1 start n1 --port "${ports[1]}" --data-dir "$folder/unmounted" "$@"
    pids[1]=$pid
}
refuses_clients() {
    says n1 "$claim" 60
    is_ready 1 && fail "an empty first node poses as the cluster"
    refused 1 'another cluster with the same name' "$toystore" status --check
    refused 3 "$claim" "$toystore" put first1 other
    refused 3 "$claim" "$toystore" backup backup
    prints "$claim.*\"status\":503" curl -s -m 60 "$(url 1 /v1/kv/first1)"
    prints "$claim" curl -s -m 60 "$(url 1 /)" -H 'X-Amz-Target: DynamoDB_20120810.ListTables' --json '{}'
    prints "^-REFUSED.*$claim" resp $((ports[1] + 2)) 'SET lock holder NX'
    prints "^-REFUSED.*$claim" resp $((ports[1] + 3)) 'LLEN jobs'
}
# Peers that have started without the first node have to call it too.
for index in 1 2 3; do stop_node "$index"; done
for index in 2 3; do restart "$index"; done
for index in 2 3; do says "n$index" '^ready ' 60; done
start_unmounted
refuses_clients
for index in 1 2 3; do stop_node "$index"; done
start_unmounted
refuses_clients
stop_node 1
start_unmounted --accept-loss on
says n1 '^ready ' 60
succeeds "$toystore" put first1 other
stop_node 1
for index in 1 2 3; do restart "$index"; done
settle
has_keys 50 || fail "the keys are not back with the disk"
echo "an empty first node that its peers have called refuses its clients, until an operator accepts the loss"

stop_node 3
new_port && ports[4]=$port
start_empty 4 "${seed[@]}" --replace n3
says n4 '^ready ' 60
start_empty 3 "${seed[@]}"
says n3 '^ready ' 60
settle
stop_node 4
start_empty 4 "${seed[@]}" --replace n3
ends "$pid" 60
says n4 'replace n3 may be left over' 1
start_empty 4 "${seed[@]}" --replace n4
says n4 '^ready ' 60
settle
succeeds "$toystore" status --check
echo "one replacement needs no flag, and a setting that was left over expels nobody"

stop_node 3 && stop_node 4
for index in 3 4; do start_empty "$index" "${seed[@]}" --replace "n$index"; done
says n3 'toystore remove n3 n4' 60
succeeds "$toystore" remove n3 n4 --force fewer-copies
for index in 3 4; do says "n$index" '^ready ' 60; done
settle
succeeds "$toystore" status --check
has_keys 50 || fail "keys that the remaining members had are gone"
echo "the nodes that wait join once an operator has removed their predecessors"
