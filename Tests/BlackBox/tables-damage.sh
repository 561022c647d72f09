#!/usr/bin/env bash
# runs: release
# Bits flip in all copies of pages and heads of tables and atomic databases. Lost data never counts as absent without
# consent, exports and backups save what is left, and each way out works in place.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
export TOYSTORE_TIMEOUT=30s
with_atomic_port=1
large=$(printf '%050000d' 0)

# call OPERATION TABLE [MEMBERS]
call() {
    curl -s -H "X-Amz-Target: DynamoDB_20120810.$1" -d "{\"TableName\": \"$2\"${3:+, $3}}" "127.0.0.1:$((ports[1] + 1))/" |
        cut -c -2000
}
create() {
    local key='"KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}]'
    prints ACTIVE call CreateTable "$1" "$key"', "BillingMode": "PAY_PER_REQUEST",
        "AttributeDefinitions": [{"AttributeName": "p", "AttributeType": "S"}],
        "GlobalSecondaryIndexes": [{"IndexName": "keys", "Projection": {"ProjectionType": "KEYS_ONLY"}, '"$key}]"
}
put() { prints '^\{\}$' call PutItem "$1" "\"Item\": {\"p\": {\"S\": \"$2\"}, \"v\": {\"S\": \"$3\"}}"; }
get() { call GetItem "$1" "\"Key\": {\"p\": {\"S\": \"$2\"}}"; }
ask() { resp $((ports[1] + 3)) "$@"; }
# matches PATTERN COMMAND…
matches() { "${@:2}" >answer 2>&1; cut -c -400 answer; grep -qE -- "$1" answer; }
# damage PATTERN: restarts all nodes with a flipped bit in each MARKED, and waits until the status matches.
damage() {
    for index in 1 2 3; do stop_node "$index"; done
    for index in 1 2 3; do spoil "$index"; done
    for index in 1 2 3; do restart "$index"; done
    eventually matches "$1" "$toystore" status --check
    eventually matches 'data is lost\.' "$toystore" repair --lost
}
heals() { eventually "$toystore" status --check; }

start_cluster 3 0
create items
for name in marked other; do put items "$name" "${name^^}$large"; done
succeeds "$toystore" backup backup
succeeds "$toystore" repair --lost
prints 'tables need toystore repair --accept-loss' "$toystore" repair --lost

echo "a page of the only table"
damage 'tables have lost data.*--replace'
prints OTHER0 get items other
prints 'InternalServerError.*no owner has.*--accept-loss' get items marked
prints InternalServerError call Scan items '"Select": "COUNT"'
prints InternalServerError call PutItem items '"Item": {"p": {"S": "marked"}}, "ConditionExpression": "attribute_not_exists(p)"'
refused 1 'items may have lost items in shard' "$toystore" export --table items rest.jsonl
grep -q '^the items are not of one instant' out || fail "the export claims one instant" out
prints '^1$' grep -c OTHER0 rest.jsonl
succeeds "$toystore" restore backup --table items --replace
prints MARKED0 get items marked
heals
damage 'tables have lost data'
prints DELETING call DeleteTable items
prints ResourceNotFound call DescribeTable items
heals

echo "the head of a shard with two tables"
for table in items second; do
    create "$table"
    for name in marked other; do put "$table" "$name" "${name^^}"; done
done
damage 'tables have lost data'
refused 3 ' --partial' "$toystore" backup partial
prints 'only what was left of table second' "$toystore" backup partial --partial
prints 'are not of one instant' "$toystore" backup partial --verify
refused 3 'is kept.*table items' "$toystore" backup backup --partial
refused 3 'add --accept-loss' "$toystore" restore backup --table items --replace
prints 'no owner has' get second marked
prints 'Transactions may be torn' "$toystore" restore backup --table items --replace --accept-loss
prints MARKED0 get items marked
prints '^\{\}$' get second marked
eventually matches '"Count": ?1,' call Scan second '"IndexName": "keys"'
prints 'restored with 1 item' "$toystore" restore partial --table second --as third
prints 'All indexes.*transactions may be torn' "$toystore" repair --accept-loss
eventually matches '"Count": ?1,' call Scan second '"IndexName": "keys"'
heals

echo "the catalogue, and a page"
create MARKED
damage 'tables have lost data'
prints 'no owner has.*--accept-loss' call DeleteTable second
refused 3 'is kept.*table second' "$toystore" backup partial --partial
refused 2 'needs --accept-loss' "$toystore" repair --gaps-only
prints 'the catalogue has given up' "$toystore" repair --accept-loss --gaps-only
prints 'there are no tables' "$toystore" tables
succeeds "$toystore" restore partial --table second
prints OTHER get second other
heals

echo "heads and a page of atomic databases"
for database in 1 2; do prints '^\+OK \+OK$' ask "SELECT $database" 'SET key MARKED'; done
for index in {1..30}; do
    prints ":$index\$" ask 'SELECT 3' "RPUSH jobs $( ((index == 20)) && echo MARKED)$large"
done
prints '^\+OK \+OK$' ask 'SELECT 3' 'SET whole yes'
succeeds "$toystore" backup backup
damage 'database 1 has lost data'
prints 'no owner has' ask 'SELECT 1' 'SET key other'
refused 3 'is kept.*atomic database 3' "$toystore" backup backup --partial
succeeds "$toystore" backup backup --verify
prints '^\+OK \+OK :0$' ask 'SELECT 1' FLUSHDB DBSIZE
succeeds "$toystore" restore backup --atomic-db 2 --replace
prints MARKED ask 'SELECT 2' 'GET key'
refused 1 'lost the value of .*jobs' "$toystore" export --atomic-db 3 keys.jsonl
prints 'only what was left of atomic database 3' "$toystore" backup partial --partial
succeeds "$toystore" restore partial --atomic-db 3 --as 4
succeeds "$toystore" import --atomic-db 3 --replace keys.jsonl
for database in 3 4; do prints '^\+OK whole$' ask "SELECT $database" 'KEYS *'; done
heals
echo "lost pages and heads are errors, and have a way out in place"
