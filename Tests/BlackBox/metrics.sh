#!/usr/bin/env bash
# runs: release
# The metrics of three nodes have the values that their traffic implies: while all run, while one is dead, and after it
# has returned with a damaged record. Prometheus' own tools accept both formats, the alert rules and the dashboard's
# queries. Databases and tables count what their clients do, and nothing of their upkeep.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
require_packages curl python3-prometheus-client || exit 1

# Installing Debian's package would start a server, so promtool is only unpacked from it.
if ! promtool=$(command -v promtool); then
    unpack_package prometheus "$root/.build/prometheus" || exit 1
    promtool=$root/.build/prometheus/usr/bin/promtool
fi

# has NODES SERIES CONDITION: checks the sum of the series that begin with this pattern, over these nodes.
has() {
    local node
    for node in $1; do curl -sf -m 10 "$(url "$node")/metrics"; done |
        awk -v series="^$2" "\$0 ~ series { sum += \$NF; found = 1 } END { print sum; exit !(found && sum $3) }"
}
expect() { has "$@" >"$folder/out" || fail "$2 at $1 is $(<"$folder/out"), not $3" "$folder/n1.log"; }
requests() { echo "toystore_requests_total.operation=\"$1\",interface=\"$2\",outcome=\"$3\""; }

# send METHOD PATH [ARGUMENT…]: sends requests to n1; curl expands a range in the path.
send() { curl -s -m 30 -X "$1" "${@:3}" "$(url 1)/v1/kv/$2" >/dev/null; }

with_atomic_port=1
start_cluster 3 0
send PUT '[1-30]?w=3' --data 'a value;'
send GET '[1-20]'
send GET missing
send DELETE '[1-5]?w=3'
send PUT 6 --data other -H 'If-None-Match: *'
send GET '6?r=4'
"$toystore" get 6 >/dev/null || fail "the command line cannot read"
expect 1 "$(requests put http ok)" '== 30'
expect 1 "$(requests get http ok)" '== 21'
expect 1 "$(requests delete http ok)" '== 5'
expect 1 "$(requests put http conflict)" '== 1'
expect 1 "$(requests get http invalid)" '== 1'
expect '1 2 3' "$(requests get rpc ok)" '== 1'
# All nodes have stored the writes, but each request counts once.
expect '1 2 3' toystore_requests_total '== 59'
expect '1 2 3' toystore_request_duration_seconds_count '== 59'
expect '1 2 3' 'toystore_keys ' '== 75'
expect 2 toystore_storage_commit_duration_seconds_count '>= 35'
expect 1 toystore_under_replicated_partitions '== 0'
curl -sf -m 10 "$(url 2)/v1/cluster" >"$folder/cluster"
grep -qE '"diskBytes":[1-9][^}]*"load":\{"failures":0,"gets":2[23],[^}]*"puts":36\}' "$folder/cluster" ||
    fail "n2 does not know the load of n1" "$folder/cluster"

for value in twice twice; do
    send PUT '7?w=3' --data "$value" -H 'X-Toystore-Context: none'
    send GET 7
done
expect 1 'toystore_sibling_reads_total.values="distinct"' '== 1'
expect 1 'toystore_sibling_reads_total.values="duplicated"' '== 1'

# A clean stop leaves a checkpoint, so the damage below costs a single record.
stop_node 3
scrub_at_n3() {
    restart 3 --seed "$TOYSTORE_NODE" --scrub-every 1s
    says n3 '^ready ' 60
}
scrub_at_n3
kill_now "${pids[3]}"
eventually has '1 2' toystore_unreachable_members '== 2'
send PUT '[31-40]' --data 'a later value'
send GET '6?r=3&sloppy=false'
expect 1 "$(requests put http ok)" '== 42'
expect 1 "$(requests get http unavailable)" '== 1'
expect 1 'toystore_member_down_seconds.member="n3"' '> 0'
expect 1 toystore_under_replicated_partitions '== 64'
expect 1 toystore_node_has_quorum '== 1'
expect 1 'toystore_health_problem.kind="unreachable"' '== 1'
eventually has '1 2' toystore_hints_total '== 10'
eventually has '1 2' toystore_pending_hints '== 10'

curl -sf -m 10 "$(url 1)/metrics" >"$folder/text"
curl -sf -m 10 -H 'Accept: application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5,*/*;q=0.1' \
    "$(url 1)/metrics" >"$folder/openmetrics"
accepts() { "$@" >"$folder/out" 2>&1 || fail "this fails: $*" "$folder/out"; }
accepts "$promtool" check metrics <"$folder/text"
/usr/bin/python3 "$root/Tests/BlackBox/lib/metrics.py" "$folder/text" "$folder/openmetrics" "$root/tools/monitoring" \
    >"$folder/queries.yml" || fail "the formats, the dashboard or the rules are wrong"
accepts "$promtool" check rules "$root/tools/monitoring/prometheus-alerts.yml" "$folder/queries.yml"
accepts "$promtool" test rules "$root/Tests/BlackBox/lib/metrics-alerts.yml"

# Damage that has been repaired leaves a count.
IFS=: read -r file offset _ < <(grep -rHabo 'a value;' "$folder/n3/store" | tail -n 1)
printf A | dd of="$file" bs=1 seek="$offset" conv=notrunc status=none || fail "n3 has no value to damage"
scrub_at_n3
eventually has 3 toystore_corrupt_records_total '>= 1'
eventually has '1 2' toystore_pending_hints '== 0'
eventually "$toystore" repair --now --check
eventually has 3 toystore_damaged_records '== 0'
expect 3 toystore_corrupt_records_total '>= 1'
eventually has '1 2 3' 'toystore_keys ' '== 105'
eventually has '1 2 3' toystore_unreachable_members '== 0'
eventually has '1 2 3' toystore_health_problem '== 0'

# call OPERATION TABLE [MEMBERS]: sends a call of DynamoDB's interface to n1.
call() { curl -s -m 60 -H "X-Amz-Target: DynamoDB_20120810.$1" --data "{\"TableName\":\"$2\"${3:+,$3}}" "$(url 1)/"; }
shows() { "$toystore" "${@:2}" | tee "$folder/shown" && grep -qE "$1" "$folder/shown"; }
of_keys='toystore_(requests|atomic_operations)_total'
before=$(has '1 2 3' "$of_keys" '> 0')
accepts call CreateTable orders '"BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
    "AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}]'
accepts call UpdateTimeToLive orders '"TimeToLiveSpecification":{"Enabled":true,"AttributeName":"until"}'
for table in orders orders missing; do
    accepts call PutItem "$table" '"Item":{"id":{"S":"a"}},"ConditionExpression":"attribute_not_exists(id)"'
done
accepts call BatchExecuteStatement missing '"Statements":[{"Statement":"SELECT * FROM missing"}]'
# A later scrape would not show a label for the missing table, because each measurement removes such labels.
expect 1 toystore_table_calls_total '== 2'
accepts resp $((ports[1] + 3)) 'SELECT 2' 'RPUSH jobs a b' 'EXPIRE jobs 9999' 'INCR jobs'
# The cluster is idle until its upkeep has made some rounds, and the sizes are measured.
internal=$(has '1 2 3' toystore_internal_requests_total '> 0')
eventually has '1 2 3' toystore_internal_requests_total "> $internal + 500"
eventually has 2 'toystore_table_items.table="orders"' '== 1'
eventually has 2 'toystore_database_size_bytes.database="2"' '> 0'
eventually shows '^table orders +0 +0 +0 +- +1 +[0-9]+ B$' status
eventually shows '^database 2 +0 +0 +0 +- +1 +[0-9]+ B$' databases
accepts shows '"items" : 1,' databases --json
accepts shows '^size +[0-9]+ B$' explain --atomic-db 2
accepts shows ' 0 gets/s, 0 puts/s' top
expect '1 2 3' "$of_keys" "== $before"
expect '1 2 3' toystore_table_requests_total '== 6'
expect '1 2 3' toystore_table_calls_total '== 2'
expect 1 'toystore_table_calls_total.table="orders",outcome="error"' '== 1'
expect '1 2 3' 'toystore_database_commands_total.database="2"' '== 3'
expect 1 'toystore_database_commands_total.database="2",outcome="error"' '== 1'
accepts "$promtool" check metrics < <(curl -sf -m 10 "$(url 1)/metrics")
accepts curl -sf -m 60 -H 'X-Amz-Target: DynamoDB_20120810.TransactWriteItems' "$(url 1)/" --data '{"TransactItems":[
    {"Put":{"TableName":"orders","Item":{"id":{"S":"b"}}}},{"ConditionCheck":{"TableName":"orders",
    "Key":{"id":{"S":"a"}},"ConditionExpression":"attribute_exists(id)"}}]}'
expect 1 toystore_table_calls_total '== 3'
is_busy_at_n2() { resp $((ports[2] + 3)) 'SELECT 2' 'LLEN jobs' && shows '^database 2 +[0-9.]*[1-9]' top; }
eventually is_busy_at_n2
echo "$(grep -c '^# TYPE' "$folder/text") metrics are valid in both formats, and follow the traffic, a kill and damage"
