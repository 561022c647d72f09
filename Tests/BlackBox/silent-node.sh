#!/usr/bin/env bash
# runs: alone
# One of five nodes stops for 7 s without a word: first its process (SIGSTOP), then its network. Writes through the
# other nodes continue: other owners coordinate those that the silent node would have coordinated.
#
#   silent-node.sh [ROUNDS]    each round takes 20 s
source "$(dirname "${BASH_SOURCE[0]}")/../../tools/lib/install.sh"
require_packages jq || exit 1
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
bench_program=${node_program%-node}-bench
[[ -x $bench_program ]] || fail "there is no $bench_program: build it first (swift build --product toystore-bench)"

# The fifth node has a network namespace of its own, so that the firewall can cut it off.
ip link add cable type veth peer name cable5 || fail "there are no virtual network devices here"
for index in 1 2 3 4; do ip address add "10.0.0.$index/24" dev cable; done
ip link set cable up
unshare --net sleep infinity &
holder=$!
started+=("$holder")
until [[ $(readlink "/proc/$holder/ns/net") != "$(readlink /proc/self/ns/net)" ]]; do sleep 0.05; done
ip link set cable5 netns "$holder" || fail "the network of the fifth node cannot be set up"
inside=(nsenter --target "$holder" --net)
"${inside[@]}" ip address add 10.0.0.5/24 dev cable5
"${inside[@]}" ip link set cable5 up
"${inside[@]}" ip link set lo up

targets=()
for index in 1 2 3 4; do
    seed=()
    ((index > 1)) && seed=(--seed 10.0.0.1)
    start "node$index" --host "10.0.0.$index" --insecure --data-dir "$folder/node$index" ${seed[@]+"${seed[@]}"}
    says "node$index" '^ready ' 60
    targets+=(--target "10.0.0.$index:7400")
done
programs=$node_program
node_program=$folder/node5
printf '#!/bin/sh\nexec nsenter --target %s --net "%s" "$@"\n' "$holder" "$programs" >"$node_program"
chmod +x "$node_program"
start node5 --data-dir "$folder/data5" --seed 10.0.0.1
silent=$pid
says node5 '^ready ' 60

# `slowest` has the highest 99th percentile of the latencies in microseconds. The maximum says more about this host.
declare -A writes=([stopped]=0 [cut]=0) failures=([stopped]=0 [cut]=0) slowest=([stopped]=0 [cut]=0)

# load: measures writes through the other nodes for 10 s.
load() {
    "$bench_program" load "${targets[@]}" --mix put --rate 150 --connections 8 --warmup 0s --duration 10s --json \
        >"$folder/load.json" 2>"$folder/load.log" || fail "the load generator has failed" "$folder/load.log"
}

# count KIND: adds the result to the totals of this kind.
count() {
    local kind=$1 answered failed maximum slow
    read -r answered failed maximum slow < <(jq -r '.operations[0] |
        [.operations, ([.failures[]] | add // 0), .latency.max, .latency.p99] | map(floor) | @tsv' "$folder/load.json")
    [[ -n $slow ]] || fail "the load generator reports no latency" "$folder/load.json"
    ((writes[$kind] += answered + failed, failures[$kind] += failed))
    ((slow > slowest[$kind])) && slowest[$kind]=$slow
    echo "node $kind: $failed of $((answered + failed)) writes failed, 99 % took up to $((slow / 1000)) ms, all up to" \
        "$((maximum / 1000)) ms"
}

for ((round = 0; round < ${1:-1}; round++)); do
    load &
    loading=$!
    sleep 2
    kill -STOP "$silent"
    sleep 7
    kill -CONT "$silent"
    wait "$loading" || exit 1
    count stopped

    load &
    loading=$!
    sleep 2
    nft "add table inet cut
        add chain inet cut out { type filter hook output priority 0; }
        add chain inet cut in { type filter hook input priority 0; }
        add rule inet cut out ip daddr 10.0.0.5 drop
        add rule inet cut in ip saddr 10.0.0.5 drop" || fail "the network cannot be cut here"
    sleep 7
    nft delete table inet cut
    wait "$loading" || exit 1
    count cut
done
for kind in stopped cut; do
    ((writes[$kind] > 0)) || fail "no write was counted"
    ((failures[$kind] * 50 <= writes[$kind])) || fail "${failures[$kind]} of ${writes[$kind]} writes failed"
    ((slowest[$kind] <= 2000000)) || fail "one in a hundred writes took more than $((slowest[$kind] / 1000)) ms"
done
echo "writes continue while a node is silent: $((failures[stopped] + failures[cut])) of $((writes[stopped] + writes[cut])) failed"
