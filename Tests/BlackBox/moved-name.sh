#!/usr/bin/env bash
# runs: release
# Members are known by names, as in Kubernetes. One is killed, and starts again at another address, to which its name
# now resolves: the others, which keep running, find it there within 10 s. Then all are killed and move, the seed last.
# It knows only old addresses, so the two others have to resolve its name again.
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
command -v curl >/dev/null || fail "curl is missing: install it"

# names N N N: writes /etc/hosts, in which the names of the three nodes resolve to these addresses in 127.0.0.0/24.
names() {
    printf '127.0.0.1 localhost\n127.0.0.%s n1.test\n127.0.0.%s n2.test\n127.0.0.%s n3.test\n' "$@" >"$folder/hosts"
}
names 1 2 3
mount --bind "$folder/hosts" /etc/hosts || fail "names cannot be changed here"
new_port
seeds=()
pids=()
# start_node INDEX N: starts a node at 127.0.0.N.
start_node() {
    start "node$1" --host "127.0.0.$2" --advertise "n$1.test" --port "$port" --data-dir "$folder/node$1" \
        ${seeds[@]+"${seeds[@]}"}
    pids[$1]=$pid
}
for index in 1 2 3; do
    start_node "$index" "$index"
    says "node$index" '^ready ' 60
    seeds=(--seed "n1.test:$port")
done

# all_have_it KEY N SECONDS: within this time, a write at the first node, at 127.0.0.N, must reach all replicas.
all_have_it() {
    local began=$SECONDS code
    until code=$(curl -s -m 3 -o /dev/null -w '%{http_code}' -X PUT -d x "http://127.0.0.$2:$((port + 1))/v1/kv/$1?w=all"); [[ $code == 204 ]]; do
        ((SECONDS - began <= $3)) || fail "$1: a write that needs all replicas is answered with $code" "$folder/node1.log"
        sleep 0.1
    done
}
all_have_it before 1 10
kill_now "${pids[3]}"
names 1 2 33
start_node 3 33
says node3 '^ready ' 60
all_have_it after 1 10
echo "a member was found at the new address of its name"

kill_now "${pids[@]}"
names 1 22 34
start_node 2 22
start_node 3 34
# They have resolved the name of the seed, which is not there.
for index in 2 3; do says "node$index" 'n1.test.* does not answer' 20; done
names 11 22 34
seeds=()
start_node 1 11
began=$SECONDS
all_have_it moved 11 40
echo "the seed was found at the new address of its name, after $((SECONDS - began)) s"
