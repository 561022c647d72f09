#!/usr/bin/env bash
# runs: release
# The preStop hook of the container lets a node leave if its StatefulSet is scaled down, and in no other case. A script
# stands in for curl, and answers as Kubernetes would.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
start_cluster 3 50
new_port
pod=(store-3 --port "$port" --data-dir "$folder/store-3" --seed "127.0.0.1:${ports[1]}")
start "${pod[@]}"
says store-3 '^ready ' 60
settle

mkdir "$folder/bin"
printf '#!/bin/sh\n[ -n "$SPEC" ] && echo "{ \\"spec\\": { $SPEC }, \\"status\\": { \\"replicas\\": 1 } }"\n' >"$folder/bin/curl"
chmod +x "$folder/bin/curl"
# hook SPEC: runs the hook of store-3. Without a spec, Kubernetes does not answer.
hook() {
    SPEC=$1 PATH=$folder/bin:$(dirname "$toystore"):$PATH TOYSTORE_NODE=127.0.0.1:$port \
        "$root/tools/container/pre-stop" store >"$folder/hook.log" 2>&1 || fail "the hook fails" "$folder/hook.log"
}
is() { "$toystore" status --wide | grep -q "^store-3 .* $1 "; }

# A restart, no answer, and a set that is scaled to 0.
for spec in '"replicas": 4' '' ' '; do
    hook "$spec"
    grep -q 'store-3 stays a member' "$folder/hook.log" || fail "store-3 does not stay with {$spec}" "$folder/hook.log"
done
kill -TERM "$pid"
ends "$pid" 20
start "${pod[@]}"
says store-3 '^ready .* members=4' 60
eventually "$toystore" status --check --node "127.0.0.1:$port"
eventually is up

hook '"replicas": 3'
ends "$pid" 20
((status == 0)) || fail "store-3 ended with $status" "$folder/store-3.log"
eventually is left
rm -r "$folder/store-3"
all_there() { [[ $(curl -s -m 30 "$(url 1)/v1/kv/[0-49]?r=all") == "$(printf 'value %s' {0..49})" ]]; }
eventually all_there
echo "a node stays at a restart, and leaves when its StatefulSet is scaled down: 50 of 50 keys are there"
