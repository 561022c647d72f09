#!/usr/bin/env bash
# runs: always
# The AWS CLI, boto3 and PynamoDB use tables with their default settings, at different nodes. An index is added under
# writes, items expire, a repeated request counts once, and bad input has no effect. A kill of all nodes loses nothing.
# shellcheck source=Tests/BlackBox/lib/tables.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/tables.sh"
require_aws_clients
clients() { "$venv/bin/python" "$root/Tests/BlackBox/tables/clients.py" "$1" "$(url 1)" "$(url 2)" "$(url 3)"; }
start_cluster 3 0

use_tables "${ports[1]}"
succeeds dynamodb create-table --table-name orders --billing-mode PAY_PER_REQUEST \
    --attribute-definitions AttributeName=customer,AttributeType=S AttributeName=placed,AttributeType=N \
    --key-schema AttributeName=customer,KeyType=HASH AttributeName=placed,KeyType=RANGE
use_tables "${ports[2]}"
put=(put-item --table-name orders --item 'customer={S=ann},placed={N=1}'
    --condition-expression 'attribute_not_exists(placed)')
succeeds dynamodb "${put[@]}"
use_tables "${ports[3]}"
prints ConditionalCheckFailedException dynamodb "${put[@]}"

clients use || fail "a check has failed" n1.log
prints '^31$' dynamodb scan --table-name orders --page-size 7 --query Count
prints '^things .* 1\.9 MiB( +-){4} +score$' "$toystore" tables
prints '^toystore_table_invocation_collisions_total [1-9]' curl -s "$(url 2)/metrics"
prints '^toystore_table_requests_total\{operation="GetRecords",result="ok"\} [1-9]' curl -s "$(url 2)/metrics"
says n2 'collision of invocation IDs.*things' 10
succeeds "$venv/bin/python" "$root/Tests/BlackBox/tables/statements.py" "$(url 1)" "$(url 2)" "$(url 3)"

succeeds clients show
mv out before
kill_now "${pids[@]}"
for index in 1 2; do restart "$index" "${cluster_options[@]}"; done
restart 3 "${cluster_options[@]}" --invocation-ids ignore
for index in 1 2 3; do says "n$index" '^ready ' 60; done
eventually "$toystore" status --check
succeeds clients show
diff before out >differences || fail "the tables differ after a kill of all nodes" differences
echo "ok: tables, items, streams and receipts outlast a kill of all nodes"
succeeds clients ignore
