#!/usr/bin/env bash
# runs: release
# An import takes items as AWS writes them, and does not pass for complete if some are missing. An export of the keys
# names the other data. The commands in their messages work as they are printed.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
require_packages curl jq || exit 1
new_port
start n1 --port "$port" --data-dir n1 --partitions 16
says n1 '^ready ' 60
node=127.0.0.1:$port
http=http://127.0.0.1:$((port + 1))
# A printed command that loses --node reaches nothing.
new_port
export TOYSTORE_NODE=127.0.0.1:$port
PATH=$(dirname "$toystore"):$PATH
run() { toystore "$@" --node "$node"; }
import() { run import --table users "$@"; }
call() {
    curl -sS --fail-with-body -H "X-Amz-Target: DynamoDB_20120810.$1" -H 'Content-Type: application/x-amz-json-1.0' \
        -d "$2" "$http"
}
items() { printf '{"Item":{"id":{"S":"%s"}}}\n' "$@"; }
# follow PATTERN: runs the commands that the last output has after these words.
follow() { sed -nE "s/.*$1: //p" out >advice && succeeds sh -e advice; }

succeeds run put key value
cp n1/identity identity
succeeds run export keys.gz
[[ $(<out) == 'exported 1 key' ]] || fail "the export misses something" out
succeeds cmp n1/identity identity # it would record the first group
succeeds gzip -t keys.gz
prints 'is not a .rdb file' run export keys.rdb
succeeds call CreateTable '{"TableName":"users","BillingMode":"PAY_PER_REQUEST",
    "AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"},{"AttributeName":"email","AttributeType":"S"}],
    "KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
    "GlobalSecondaryIndexes":[{"IndexName":"by-email","KeySchema":[{"AttributeName":"email","KeyType":"HASH"}],
        "Projection":{"ProjectionType":"ALL"}}]}'

s3=bucket/AWSDynamoDB/017-a
mkdir -p $s3/data
items a b | gzip >$s3/data/x.json.gz
gzip </dev/null >$s3/data/y.json.gz
items c | gzip >$s3/data/z.json.gz
printf '{"itemCount":%s,"dataFileS3Key":"AWSDynamoDB/017-a/data/%s.json.gz"}\n' 2 x 0 y 1 z >$s3/manifest-files.json
jq -n '{itemCount: 3, outputFormat: "DYNAMODB_JSON"}' >$s3/manifest-summary.json
refused 0 '"replaced" : 0' import $s3/data/*.gz --json
refused 0 '^3 of them replaced' import $s3
refused 0 '^2 of them replaced' import - < <(items d d d)
cp -r $s3/data loose
refused 0 'without manifests' import loose
refused 2 'with --table' run import $s3
cp -r $s3 $s3-later
refused 2 'has several exports' import bucket
rm -r $s3-later
items a | gzip >$s3/data/x.json.gz
for path in bucket $s3/data/ $s3/manifest-summary.json; do
    refused 1 'x.json.gz” has 1 item, but its manifest says 2' import "$path"
done
rm $s3/data/z.json.gz
refused 1 'nothing was imported.* lacks the file “data/z' import $s3
sed -i 3d $s3/manifest-files.json
refused 1 'has 3 items by .* but 2' import $s3
sed -i s/DYNAMODB_JSON/ION/ $s3/manifest-summary.json
refused 2 'Amazon Ion' import $s3

touch scan.json
refused 0 'is empty' import scan.json
call Scan '{"TableName":"users"}' | jq . >scan.json
refused 2 'with --table' run import scan.json
refused 1 'ends with a LastEvaluatedKey' import <(call Scan '{"TableName":"users","Limit":1}')
iconv -t UTF-16 scan.json | gzip >"ann's \$scan.gz"
refused 2 UTF-16 import "ann's \$scan.gz"
follow 'Convert it'
grep -q '^imported 4 items$' out || fail "the scan is not imported" out
refused 2 '“id” lacks its type' import - <<<'{"Item":{"id":"a"}}'

{ echo '{"Item":{"id":{"S":"e"},"email":{"NULL":true}}}' && items f; } >misfit
refused 1 'line 1 .*"e".* does not fit the index by-email' import misfit
prints '"f"' run export --table users -
# With --skip, the next run would pass for complete.
refused 2 'correct the file first' import - < <(cat misfit && echo '{')
succeeds call UpdateTable '{"TableName":"users","GlobalSecondaryIndexUpdates":[{"Delete":{"IndexName":"by-email"}}]}'
refused 0 '^imported 2 items$' import misfit

items g h | jq -s '{Users: map({PutRequest: .})}' >batch.json
refused 0 '^imported 2 items$' import batch.json
prints '"h"' run export --table users -

jq -n '{key: "jobs", type: "list", items: ["mail"]}' >jobs.json
refused 2 'span several lines' run import jobs.json --atomic-db 3
follow 'Convert it'
succeeds run export jobs.gz --atomic-db 3
succeeds gzip -t jobs.gz
refused 0 '^imported 1 key$' run import jobs.gz --atomic-db 15
succeeds jq -e '. == {exported: 1, omittedTables: ["users"], omittedAtomicDatabases: [3, 15]}' \
    <(run export /dev/null --json)
refused 1 'only the plain keys' run export all.jsonl
follow '(For its [a-z]+|everything)'
succeeds ls table-users.jsonl atomic-{3,15}.jsonl cluster-backup
echo "items come in as AWS writes them, and nothing is left out without a word"
