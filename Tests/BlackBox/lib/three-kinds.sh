# shellcheck shell=bash disable=SC2154
# Writes and reads plain keys, a queue and a table, at the node with an index in `ports`. Sourced after secure.sh.

# dynamo INDEX OPERATION JSON
dynamo() {
    curl -sS --fail-with-body -m 60 "$(url "$1" /)" -H "X-Amz-Target: DynamoDB_20120810.$2" \
        -H 'Content-Type: application/x-amz-json-1.0' --data "$3"
}
# atomic INDEX COMMAND…
atomic() { resp $((ports[$1] + 3)) "${@:2}"; }

# fill INDEX COUNT: writes so many keys, jobs and items.
fill() {
    local number
    succeeds dynamo "$1" CreateTable '{"TableName": "orders", "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}'
    for ((number = 1; number <= $2; number++)); do
        succeeds dynamo "$1" PutItem '{"TableName": "orders", "Item": {"id": {"S": "order'"$number"'"}}}'
        prints "^:$number\$" atomic "$1" "RPUSH jobs job$number"
        succeeds curl -sSf -m 60 -X PUT --data "value$number" "$(url "$1" "/v1/kv/plain$number?w=all")"
    done
}

# has_all INDEX KEYS JOBS ITEMS: succeeds if there are so many of each.
has_all() {
    [[ $("$toystore" keys | wc -l) == "$2" && $(atomic "$1" 'LLEN jobs') == ":$3" ]] &&
        dynamo "$1" Scan '{"TableName": "orders"}' | grep "\"Count\":$4,"
}

# is_whole: fails unless the check passes, and a backup can be made.
is_whole() {
    eventually "$toystore" status --check
    succeeds "$toystore" backup "$(mktemp -d -p "$folder")/backup"
    succeeds "$toystore" repair --lost
}
