#!/usr/bin/env bash
# runs: release
# Three nodes are killed with -9 and start again at other addresses, with correct seeds: they serve again within 10 s.
# So do two of three that move while the third is dead, and two that swap their ports. When two of three are dead, the
# last one reports within 8 s that they cannot be reached.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
command -v curl >/dev/null || fail "curl is missing: install it"

ports=()
pids=()
fresh_port() {
    new_port
    ports[$1]=$port
}
# start_node INDEX: starts a node at its port in `ports`, with the addresses of the two others as seeds.
start_node() {
    local index=$1 other seeds=()
    for other in 1 2 3; do
        ((other != index)) && seeds+=(--seed "localhost:${ports[other]}")
    done
    [[ -d $folder/node$index || $index != 1 ]] || seeds=()
    start "node$index" --port "${ports[index]}" --data-dir "$folder/node$index" ${seeds[@]+"${seeds[@]}"}
    pids[index]=$pid
}

# serves SENTENCE INDEX…: within 10 s of their starts, each of these nodes must accept a write, and return a value that
# was written before the first move.
serves() {
    local sentence=$1 began index code value
    shift
    # The time that a start takes does not count.
    for index in "$@"; do says "node$index" '^ready ' 60; done
    began=$SECONDS
    for index in "$@"; do
        while :; do
            code=$(curl -s -m 3 -o /dev/null -w '%{http_code}' -X PUT -d new "$(url "$index" "/v1/kv/new-$index")")
            value=$(curl -s -m 3 "$(url "$index" /v1/kv/old)")
            [[ $code == 204 && $value == kept ]] && break
            ((SECONDS - began <= 10)) || fail "$sentence: node$index answers $code and \"$value\"" "$folder/node$index.log"
            sleep 0.1
        done
    done
    echo "$sentence: served after $((SECONDS - began)) s"
}

for index in 1 2 3; do fresh_port "$index"; done
for index in 1 2 3; do
    start_node "$index"
    says "node$index" '^ready ' 60
done
deadline=$((SECONDS + 30))
until [[ $(curl -s -o /dev/null -w '%{http_code}' -X PUT -d kept "$(url 1 "/v1/kv/old?w=all")") == 204 ]]; do
    ((SECONDS <= deadline)) || fail "three nodes do not take a write" "$folder/node1.log"
    sleep 0.1
done

kill_now "${pids[@]}"
for index in 1 2 3; do fresh_port "$index"; done
for index in 1 2 3; do start_node "$index"; done
serves "all have moved" 1 2 3

kill_now "${pids[@]}"
fresh_port 1
fresh_port 2
start_node 1
start_node 2
serves "two have moved, and the third is dead" 1 2

kill_now "${pids[1]}" "${pids[2]}"
first=${ports[1]}
ports[1]=${ports[2]}
ports[2]=$first
for index in 1 2 3; do start_node "$index"; done
serves "two have swapped their ports" 1 2 3

kill_now "${pids[2]}" "${pids[3]}"
began=$SECONDS
until [[ $(curl -s "$(url 1 /v1/cluster)" | grep -o '"reachable":false' | wc -l) == 2 ]]; do
    ((SECONDS - began <= 8)) || fail "the last node still says that the others can be reached" "$folder/node1.log"
    sleep 0.1
done
echo "two are dead: reported after $((SECONDS - began)) s"
readiness=$(curl -s -w ' %{http_code}' "$(url 1 /readyz)")
[[ $readiness == '{"quorum":false,"status":"ready","writable":true} 200' ]] || fail "/readyz says $readiness" "$folder/node1.log"
