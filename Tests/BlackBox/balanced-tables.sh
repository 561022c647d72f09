#!/usr/bin/env bash
# runs: release
# A cluster that was founded without balanced tables keeps its placement through an upgrade, and balances them when an
# operator commits that plan. A new cluster is balanced from its start.
# shellcheck source=Tests/BlackBox/lib/archive.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/archive.sh"
# shellcheck source=Tests/BlackBox/lib/previous-release.sh
source "$root/Tests/BlackBox/lib/previous-release.sh"
export TOYSTORE_CLUSTER=earlier TOYSTORE_TABLE_SHARDS=64
members=(1 2 3 4 5 6)

call() { curl -sS --fail-with-body -m 60 -H "X-Amz-Target: DynamoDB_20120810.$1" --json "$2" "$(url 1)"; }
owners() { "$toystore" ring --json | jq -c '[.. | .owners? // empty]'; }
upgrade() { stop_node "$1" && serve "$1" && settle; }

# Release 0.6 has founded the cluster of this directory.
succeeds tar -xzf "$root/Tests/EarlierReleases/0.6/directories.tar.gz" ./clean
mv clean n1
node_program=$old/toystore-node start_cluster "${#members[@]}" 0
toystore=$new/toystore
succeeds call CreateTable '{"TableName":"orders","BillingMode":"PAY_PER_REQUEST",
    "KeySchema":[{"AttributeName":"p","KeyType":"HASH"}],
    "AttributeDefinitions":[{"AttributeName":"p","AttributeType":"N"}]}'
for key in {1..200}; do succeeds call PutItem '{"TableName":"orders","Item":{"p":{"N":"'"$key"'"}}}'; done
before=$(owners)
[[ $before != '[]' ]] || fail "the ring names no owners"

for index in "${members[@]}"; do upgrade "$index"; done
prints '^nothing has changed' "$toystore" plan --balance-tables
[[ $(owners) == "$before" ]] || fail "the upgrade or the plan has changed the placement"

succeeds "$toystore" plan --balance-tables --commit --wait
after=$(owners)
[[ $after != "$before" ]] || fail "the commit has moved nothing" out
prints '"Count":200' call Scan '{"TableName":"orders","Select":"COUNT","ConsistentRead":true}'
upgrade 1
[[ $(owners) == "$after" ]] || fail "a restart has changed the placement"
eventually "$toystore" status --check
echo "an upgraded cluster balances its tables on request"

kill_now "${pids[@]}"
started=()
rm -rf n[1-6]
start_cluster "${#members[@]}" 0
prints '^no partitions move' "$toystore" plan --balance-tables
echo "a new cluster is balanced"
