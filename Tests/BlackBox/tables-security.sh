#!/usr/bin/env bash
# runs: ci
# boto3, the AWS CLI and PynamoDB work over TLS with signatures, within their grants. Their keys outlast a rotation of
# the secret, and neither a disk nor a backup can sign without it.
# shellcheck source=Tests/BlackBox/lib/tables.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/tables.sh"
require_aws_clients
client=("$venv/bin/python" "$root/Tests/BlackBox/tables/security.py")
export TOYSTORE_TIMEOUT=30s AWS_CA_BUNDLE=$folder/ca.pem

succeeds "$toystore" secret secret
admin ca >ca.pem || fail "there is no CA"
TOYSTORE_SECRET_FILE=secret start_cluster 3 0
use_tables "${ports[2]}" https
# as KEYS COMMAND…: runs a command with the keys in a file.
as() (
    set -a
    # shellcheck source=/dev/null
    source "./$1" && "${@:2}"
)
advises() { admin security --json | grep -q "\"rotation\" : \"$1\""; }

new_token shop --aws --read-table shop- --write-table shop-
new_token reader --aws --read-table shop-
new_token writer --aws --write-table ''
new_token keys --aws --read '' --write '' 2>remark
new_token brief --aws --read-table '' --expires 1s
new_token bearer --read-table shop-
prints 'do not reach any table' cat remark
prints '"secretAccessKey" : "toy_' admin token create root --aws --admin --json
prints '^shop .* read tables shop-…; write tables shop-… \(AWS keys\)$' admin token list
refused 2 "for all tables" admin token create x --aws --read-table 'shop*'

succeeds as shop "${client[@]}" grants
prints '"shop-carts"' as reader dynamodb list-tables
refused 255 UnrecognizedClientException dynamodb list-tables
prints '"milk"' "$toystore" export --table shop-carts - --token-file bearer --tls-ca ca.pem
grep -q '^the items are of one instant' out || fail "a token does not get a snapshot" out
refused 6 'may not write the table' "$toystore" import --table shop-carts - --token-file bearer --tls-ca ca.pem \
    <<<'{"Item":{"id":{"S":"a"}}}'
new_token blind --read '' --write-table shop-
refused 0 '^imported 1 item$' "$toystore" import --table shop-carts - --token-file blind --tls-ca ca.pem \
    <<<'{"Item":{"id":{"S":"a"}}}'
refused 6 'may not read the table' "$toystore" export --table shop-carts - --token-file blind --tls-ca ca.pem
refused 1 'token may not see them all' "$toystore" export - --token-file blind --tls-ca ca.pem
says n2 'audit: login refused.*signature does not match the key shop' 5
says n2 'audit: operation denied.*token:reader.*shop-carts' 5
prints 'toystore_table_requests_total\{operation="PutItem",result="denied"\} [1-9]' \
    curl -s --cacert ca.pem --oauth2-bearer "$(<bearer)" "$AWS_ENDPOINT_URL_DYNAMODB/metrics"
new_token everything --read-table '' --write-table '' --atomic-db={0..15}
refused 6 'not an administrator' "$toystore" repair --lost --token-file everything --tls-ca ca.pem
new_token unrelated --read-table other-
names_carts() { curl -sf --cacert ca.pem --oauth2-bearer "$(<"$1")" "$AWS_ENDPOINT_URL_DYNAMODB/$2" | grep shop-carts; }
for route in metrics v1/cluster; do
    eventually names_carts bearer "$route"
    ! names_carts unrelated "$route" || fail "/$route names a table that the token may not use"
done
succeeds "$toystore" status --node "127.0.0.1:${ports[2]}" --token-file unrelated --tls-ca ca.pem
! grep shop-carts out || fail "the status names a table that the token may not use"
succeeds admin token revoke reader
succeeds admin backup backup
! grep -rqF "$(sed -n 's/^AWS_SECRET_ACCESS_KEY=toy_//p' shop)" n?/access n?.log backup || fail "a secret key is stored"

# A member is down while the next secret is added, and keys are created.
stop_node 3
succeeds "$toystore" secret secret --add
new_token during --aws --read-table ''
eventually advises adding
restart 3 --secret-file secret
eventually advises dropping
stop_node 3
succeeds "$toystore" secret secret --drop-first
admin ca >ca.pem || fail "there is no CA"
restart 3 --secret-file secret
says n3 '^ready ' 60
use_tables "${ports[3]}" https
prints '^ok ok UnrecognizedClientException$' "${client[@]}" try shop during reader

# A cluster with only the next secret cannot open the keys in the earlier backup.
kill_now "${pids[@]}"
open() {
    new_port
    start "$1" --port "$port" --data-dir "$1" --secret-file secret "${@:2}" && says "$1" '^ready ' 60
    export TOYSTORE_NODE=127.0.0.1:$port
    use_tables "$port" https
}
open other --partitions 16
prints 'create them again: brief, keys, root, shop, writer$' admin restore backup
prints '^shop .*AWS keys of another secret' admin token list
succeeds admin token revoke writer
new_token writer --aws --write-table ''
prints '^UnrecognizedClientException ok$' "${client[@]}" try shop writer

# The file `access` of format 2, with its secret and the keys that it has sealed.
mkdir earlier && cd earlier || exit 1
succeeds tar xf "$root/Tests/EarlierReleases/signing-keys.tar.gz"
admin ca >"$AWS_CA_BUNDLE" || fail "there is no CA"
open signing
prints '^ok$' "${client[@]}" try shop
prints '^shop .* read tables shop-… \(AWS keys\)$' admin token list
echo "signatures, grants for tables, revocations and rotations work"
