#!/usr/bin/env bash
# runs: release
# Without a majority, the upkeep of a database and of the tables fails. The last node says so in its log, once, in its
# metrics and in its status, until the others are back.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"

has_metric() { curl -sf -m 10 "$(url 1)/metrics" | grep -E "$1"; }

with_atomic_port=1
start_cluster 3 0
prints OK resp $((ports[1] + 3)) 'SET job 1 EX 9999'
succeeds curl -sf -m 60 -H 'X-Amz-Target: DynamoDB_20120810.CreateTable' "$(url 1)/" --data '{"TableName":"orders",
    "BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
    "AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]}'
for id in {1..8}; do
    succeeds curl -sf -m 60 -H 'X-Amz-Target: DynamoDB_20120810.PutItem' "$(url 1)/" \
        --data '{"TableName":"orders","Item":{"id":{"S":"'"$id"'"}}}'
done
eventually "$toystore" verify

kill_now "${pids[2]}" "${pids[3]}"
for problem in 'database 0 keeps failing to remove expired keys' 'tables keeps failing to '{finish,build}; do
    says n1 "$problem" 180
    refused 1 "$problem" "$toystore" status --check
done
(($(grep -c 'keeps failing to finish' n1.log) == 1)) || fail "each shard has a warning of its own" n1.log
succeeds has_metric '^toystore_health_problem.kind="upkeep". 1'
succeeds has_metric '^toystore_upkeep_failures_total [1-9]'

restart 2
restart 3
eventually "$toystore" status --check
says n1 'no longer finds that the upkeep of atomic database 0' 60
echo "upkeep that keeps failing reaches the log, the metrics and the status"
