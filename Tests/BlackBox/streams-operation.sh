#!/usr/bin/env bash
# runs: release
# An operator sees the space of streams and frees it, copies a table that has a stream, and gives up lost records.
# shellcheck source=Tests/BlackBox/lib/archive.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/archive.sh"
stream='"StreamSpecification": {"StreamEnabled": true, "StreamViewType": "NEW_IMAGE"}'

# call OPERATION TABLE [MEMBERS]
call() {
    succeeds curl -sS --fail-with-body -m 60 -H "X-Amz-Target: DynamoDB_20120810.$1" "$(url 1)" \
        --json "{\"TableName\": \"$2\"${3:+, $3}}"
}
put() { call PutItem "$1" "\"Item\": {\"p\": {\"S\": \"$2\"}, \"v\": {\"S\": \"${3-}\"}}"; }
# lists STREAMS: waits for these tables, states and numbers of records, and for empty outboxes.
lists() {
    eventually holds "[.streams[] | select(.outboxBytes == 0) | .table, .status, .records] | join(\" \") == \"$1\"" \
        "$toystore" streams
}

start_cluster 1 0
prints 'there are no streams' "$toystore" streams
for table in gone orders; do
    call CreateTable "$table" "$stream"', "KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}],
        "BillingMode": "PAY_PER_REQUEST", "AttributeDefinitions": [{"AttributeName": "p", "AttributeType": "S"}]'
    for key in a b a; do put "$table" "$key" "$EPOCHREALTIME"; done
done
call DeleteTable gone
lists 'gone DISABLED 3 orders ENABLED 3'
prints '^orders +[-0-9T:.]+ +ENABLED +NEW_IMAGE +3 +[0-9]+ B +0 B$' "$toystore" streams
prints '^orders +p +2 .* 3 +[0-9]+ B +0 B +- +-$' "$toystore" tables
prints 'streams of deleted tables have [1-9]' "$toystore" tables
eventually holds '[.usage[] | .name, .streamRecords, .deleted] == ["orders", 3, null, "gone", 3, true]' "$toystore" status
prints '^deleted table gone .* 3 +[0-9]+ B +0 B$' "$toystore" status
prints '^toystore_table_stream_records.table="orders". 3$' curl -s "$(url 1)/metrics"
refused 1 'there is no stream of absent' "$toystore" streams --purge absent
prints 'records of 1 stream of gone' "$toystore" streams --purge gone
lists 'gone DISABLED 0 orders ENABLED 3'

echo "copies"
succeeds "$toystore" backup backup
succeeds "$toystore" export --table orders orders.jsonl
put orders a changed
prints 'stream of orders gets a record' "$toystore" import --table orders orders.jsonl
prints 'stream of orders has ended' "$toystore" restore backup --table orders --replace
lists 'gone DISABLED 0 orders DISABLED 5'

echo "a page that only a log needs"
call UpdateTable orders "$stream"
put orders a "MARKED$(printf '%050000d' 0)"
put orders a
lists 'gone DISABLED 0 orders DISABLED 5 orders ENABLED 2'
stop_node 1
spoil 1
serve 1 --accept-loss on
eventually reports 'the streams of tables have lost data'
refused 1 '^log group .* can affect the streams of (gone, )?orders$' "$toystore" repair --lost
prints 'New streams have begun for orders\.' "$toystore" repair --accept-loss
succeeds "$toystore" repair --lost
put orders c
eventually holds '[.streams[] | select(.status == "ENABLED") | .records] == [1]' "$toystore" streams
eventually "$toystore" status --check

echo "grants"
stop_node 1
succeeds "$toystore" secret secret
admin ca >ca.pem || fail "there is no CA"
serve 1 --secret-file secret --keep-plaintext
new_token reader --read-table orders 2>warning
new_token writer --write-table orders 2>warning
as() { "$toystore" "${@:2}" --token-file "$1" --tls-ca ca.pem; }
eventually holds '[.streams[].table] | unique == ["orders"]' as reader streams
refused 6 'write' as reader streams --purge orders
succeeds as writer streams --purge orders
succeeds holds '[.streams[].bytes] | add == 0' as reader streams
echo "streams are measured, purged and repaired, and a restore says that it ends one"
