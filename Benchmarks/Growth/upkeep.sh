# The parts `tables` and `members` of run. Sourced, not run.
# shellcheck disable=SC2154,SC2034 # cluster.sh has the variables.

# core_share COMMAND…: prints the percentage of a core that a node takes while a command runs, as the mean of all.
core_share() {
    local before began=$EPOCHREALTIME
    before=$(cpu_milliseconds "${!pids[@]}")
    "$@" >/dev/null
    jq -n "($(cpu_milliseconds "${!pids[@]}") - $before) / ${#pids[@]} / ($EPOCHREALTIME - $began) | round / 10"
}

# calls OPERATION: sends DynamoDB's requests, one for each line of the input.
calls() {
    jq -Rr --arg url "$(url 1)" --arg operation "$1" '"next\nurl = \"\($url)\"\nfail\njson = \(tojson)",
        "header = \"X-Amz-Target: DynamoDB_20120810.\($operation)\""' | sed 1d | curl -s --fail-early -K - >/dev/null ||
        fail "$1 has failed" n1.log
}

# put_items TABLE FIRST COUNT EXPIRY: prints a batch of items, which expire at a time that jq computes from their number.
put_items() {
    jq -cn "{RequestItems: {$1: [range($2; $2 + $3) | {PutRequest: {Item: {p: {N: \"\(.)\"}, t: {N: \"\($4)\"}}}}]}}"
}

scrape_for() {
    local end=$((SECONDS + $1))
    while ((SECONDS < end)); do curl -sf "$(url 1 /metrics)" && keep_waiting 15; done
}

many_tables() {
    local index names=() cells
    begin_with 1 1
    for ((index = 1; index <= $1; index++)); do names+=("table$index"); done
    printf '{"TableName":"%s","BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"p","KeyType":"HASH"}],"AttributeDefinitions":[{"AttributeName":"p","AttributeType":"N"}]}\n' \
        "${names[@]}" | calls CreateTable || exit
    printf '{"TableName":"%s","TimeToLiveSpecification":{"Enabled":true,"AttributeName":"t"}}\n' "${names[@]}" |
        calls UpdateTimeToLive || exit
    put_items NAME 0 25 $((EPOCHSECONDS + 86400)) >batch.json
    for index in "${names[@]}"; do sed "s/NAME/$index/" batch.json; done | calls BatchWriteItem || exit
    keep_waiting 15
    cells="$(core_share keep_waiting 30) | $(core_share scrape_for 60)"
    for ((index = 25; index < 1025; index += 25)); do put_items table1 "$index" 25 "$EPOCHSECONDS + 5 + (. / 25 | floor)"; done |
        calls BatchWriteItem || exit
    keep_waiting 5
    echo "| $1 | $cells | $(core_share keep_waiting 30) |"
}

delete_for() {
    local end=$((SECONDS + $1))
    while ((SECONDS < end)); do resp $((ports[1] + 2)) {SET' 'gone-$SECONDS-{1..20}' x',DEL' 'gone-$SECONDS-{1..20}} && keep_waiting 1; done
}

many_members() {
    local index
    for ((index = ${#ports[@]} + 1; index <= $1; index++)); do new_port && ports[index]=$port; done
    remove_cluster
    seeds=(--seed "127.0.0.1:${ports[1]}")
    for ((index = 1; index <= $1; index++)); do start_node "$index" --expect "$1"; done
    for ((index = 1; index <= $1; index++)); do says "n$index" '^ready ' 300; done
    # So many nodes on one machine are too busy to answer for a while.
    until toystore wait >wait.log 2>&1; do keep_waiting 10; done
    keep_waiting 15
    echo "| $1 | $(core_share keep_waiting 30) | $(core_share delete_for 60) |"
}
