#!/usr/bin/env bash
# runs: release
# New nodes that expect too few do not become two clusters. If two clusters have formed all the same, a seed in the
# other one fails the check. A member that restarts at an address of another cluster's member serves.
# shellcheck source=tools/lib/install.sh
source "$(dirname "${BASH_SOURCE[0]}")/../../tools/lib/install.sh"
require_packages curl || exit 1
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"

# names NAME N…: lets a name resolve to these addresses in 127.0.0.0/24.
names() { printf "127.0.0.%s $1\n" "${@:2}" >>hosts; }
names all.test {1..4}
names east.test 1 2
names west.test 3 4
echo 'multi on' >host.conf
for file in hosts host.conf; do mount --bind "$file" "/etc/$file" || fail "names cannot be changed here"; done

# start_at N INDEX OPTION…: starts a node at 127.0.0.N. Does not wait for it.
start_at() {
    start "n$2" --host "127.0.0.$1" --data-dir "n$2" --partitions 16 "${@:3}"
    pids[$2]=$pid
}
check() { "$toystore" status --check --node "127.0.0.$1"; }

too_few() {
    local index
    for index in 1 2; do start_at "$index" "$index" --expect 2 "${@:2}"; done
    for index in 1 2; do says "n$index" "warning.*expect 2 is not more than half of the 4 $1.*at least 3" 20; done
    # Two nodes that could form a cluster would take less time for that.
    sleep 3
    grep -E 'promised|^ready' n1.log n2.log && fail "two of four nodes form a cluster"
}
too_few replicas --replicas 4 --seed east.test
kill_now "${pids[@]}"
too_few 'addresses of its seeds' --seed all.test
start_at 3 3
for index in 1 2; do says "n$index" '^ready ' 60; done
kill_now "${pids[@]}"
rm -r n1 n2 n3
echo "nodes that expect half of their seeds or of the replicas create no cluster, but join one"

for index in 1 2; do start_at "$index" "$index" --expect 2 --replicas 2 --seed east.test; done
for index in 3 4; do start_at "$index" "$index" --expect 2 --replicas 2 --seed west.test; done
for index in 1 2 3 4; do says "n$index" '^ready ' 60; done
for index in 1 3; do eventually check "$index"; done
cp hosts apart
names east.test 3 4
finds_other() { ! check 1 >checked 2>&1 && tr -s '\n ' ' ' <checked | grep 'has the seed east.test:7400 (127.0.0.3:7400)'; }
eventually finds_other
says n1 'error.*belongs to another cluster' 20
cat apart >hosts
eventually check 1
echo "a seed in another cluster of the same name fails the check"

succeeds "$toystore" put key west --node 127.0.0.4
stop_node 2
for round in 1 2; do
    stop_node 4
    start_at 2 4 --seed west.test
    says n4 'member n2 of another cluster' 60
    says n4 '^ready ' 60
    eventually check 2
    succeeds curl -sSf -m 5 http://127.0.0.2:7401/readyz
    prints '^west' "$toystore" get key --node 127.0.0.2
    prints 'n4 has the address of the member n2' "$toystore" status --node 127.0.0.2
    [[ -e n4/claim ]] && fail "the claim is stored at start $round"
done
echo "a member that restarts at the address of another cluster's member serves, with a note"
