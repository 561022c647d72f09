#!/usr/bin/env bash
# runs: release
# A firewall passes TCP and blocks UDP. For 20 s every node accepts writes that need all replicas, no member is reported
# as unreachable, and the log names UDP. When UDP works again, the log says so.
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
command -v curl >/dev/null || fail "curl is missing: install it"

ports=()
seeds=()
for index in 1 2 3; do
    new_port
    ports[index]=$port
    start "node$index" --port "$port" --data-dir "$folder/node$index" ${seeds[@]+"${seeds[@]}"}
    says "node$index" '^ready ' 60
    seeds=(--seed "127.0.0.1:${ports[1]}")
done

# takes_writes SECONDS: for that time, each node answers each write with 204.
takes_writes() {
    local end=$((SECONDS + $1)) index code
    while ((SECONDS < end)); do
        for index in 1 2 3; do
            code=$(curl -s -m 5 -o /dev/null -w '%{http_code}' -X PUT -d x "http://127.0.0.1:$((ports[index] + 1))/v1/kv/k$index?w=all")
            [[ $code == 204 ]] || fail "node$index answers a write with $code" "$folder/node$index.log"
        done
        sleep 0.1
    done
}
takes_writes 1
nft "add table inet firewall; add chain inet firewall in { type filter hook input priority 0; }; add rule inet firewall in meta l4proto udp drop" ||
    fail "UDP cannot be blocked here"
takes_writes 20
for index in 1 2 3; do
    says "node$index" "UDP is blocked between this node and a member" 20
    if grep -qE "member unreachable|other nodes suspected this one" "$folder/node$index.log"; then
        fail "node$index reports members as unreachable although they answer" "$folder/node$index.log"
    fi
done
nft delete table inet firewall
for index in 1 2 3; do says "node$index" "UDP passes again" 60; done
echo "without UDP every write was accepted, and the log says what is blocked"
