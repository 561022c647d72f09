#!/usr/bin/env bash
# runs: release
# An item whose page is damaged at all owners gives an error, and never counts as absent. Other shards go on, the status
# says what to do, and the backup brings the item back.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
export TOYSTORE_TIMEOUT=30s

# call OPERATION MEMBERS
call() {
    curl -s -H "X-Amz-Target: DynamoDB_20120810.$1" -d "{\"TableName\": \"items\", $2}" "127.0.0.1:$((ports[1] + 1))/" |
        cut -c -300
}
get() { call GetItem "\"Key\": {\"p\": {\"S\": \"$1\"}}"; }
# matches PATTERN COMMAND…
matches() { "${@:2}" >answer 2>&1; cat answer; grep -qE -- "$1" answer; }

start_cluster 3 0
prints ACTIVE call CreateTable '"BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}],
    "AttributeDefinitions": [{"AttributeName": "p", "AttributeType": "S"}]'
for name in marked other; do
    prints '^\{\}$' call PutItem "\"Item\": {\"p\": {\"S\": \"$name\"}, \"v\": {\"S\": \"${name^^}$(printf '%050000d' 0)\"}}"
done
succeeds "$toystore" backup backup
for index in 1 2 3; do stop_node "$index"; done
for index in 1 2 3; do
    spoil "$index"
    restart "$index"
done

eventually matches OTHER0 get other
eventually matches 'InternalServerError.*no owner has' get marked
prints InternalServerError call Scan '"Select": "COUNT"'
prints InternalServerError call PutItem '"Item": {"p": {"S": "marked"}}, "ConditionExpression": "attribute_not_exists(p)"'
eventually matches 'restore a backup into a new cluster' "$toystore" status --check

for index in 1 2 3; do stop_node "$index"; done
rm -r n[123]
start_cluster 3 0
succeeds "$toystore" restore backup
prints MARKED0 get marked
echo "a lost page of a table is an error, and a restore mends it"
