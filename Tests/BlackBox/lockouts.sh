#!/usr/bin/env bash
# runs: ci
# The check fails before a certificate expires, and afterwards. A trigger belongs to its creator.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
require_packages curl openssl faketime || exit 1
# The command `faketime` fails if a killed process with the same ID has left its semaphore. The library does not.
library=$(ls /usr/lib/*/faketime/libfaketimeMT.so.1)

# issue SINCE: replaces the node's certificate by one that is valid for 90 days from a time on.
issue() {
    succeeds env FAKETIME="$1" LD_PRELOAD="$library" \
        openssl req -x509 -key key.pem -days 90 -subj /CN=node -addext subjectAltName=IP:127.0.0.1 -out new.pem
    mv new.pem chain.pem
}
check_says() { ! admin status --check >checked 2>&1 && grep -q "$1" checked; }

succeeds "$toystore" secret secret
succeeds openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out key.pem
issue -91d
new_port
start n1 --port "$port" --data-dir n1 --partitions 64 --secret-file secret --tls-cert chain.pem --tls-key key.pem
says n1 '^ready ' 60
export TOYSTORE_NODE=127.0.0.1:$port
eventually check_says 'n1: the certificate in chain.pem has expired'
issue -87d
eventually check_says 'expires within 3 days'
says n1 'expires within 3 days' 10
issue -1d
eventually admin status --check
echo "the check names a certificate that has expired, or soon will"

new_token writer --read-table '' --write-table ''
new_token reader --read-table orders
succeeds curl -sSf -m 60 --cacert chain.pem --oauth2-bearer "$(<writer)" "https://127.0.0.1:$((port + 1))/" \
    -H 'X-Amz-Target: DynamoDB_20120810.CreateTable' -H 'Content-Type: application/x-amz-json-1.0' --data '{
        "TableName": "orders", "BillingMode": "PAY_PER_REQUEST", "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
        "StreamSpecification": {"StreamEnabled": true, "StreamViewType": "KEYS_ONLY"}}'
"$toystore" trigger mailer --table orders --secret-file secret -- cat >mailer.log 2>&1 </dev/null &
started+=("$!")
is_listed() { admin trigger --table orders --list | grep mailer; }
eventually is_listed
kill "${started[-1]}" && ends "${started[-1]}" 30
removal=("$toystore" trigger mailer --table orders --remove --tls-ca chain.pem --token-file)
refused 6 "a holder of the cluster's secret has created" "${removal[@]}" reader
succeeds "${removal[@]}" writer
echo "a reader cannot remove a trigger that was made with the secret"

"$toystore" trigger audit --table orders --tls-ca chain.pem --token-file reader -- cat >audit.log 2>&1 </dev/null &
started+=("$!")
is_held() { admin trigger --table orders --list --json | grep -w "pid $1"; }
eventually is_held "${started[-1]}"
audit=(timeout 60 "$toystore" trigger audit --table orders)
refused 6 'the token reader has created.*--take-over' "${audit[@]}" --secret-file secret -- cat
new_token other --read-table orders
refused 6 'the token reader has created' "${audit[@]}" --tls-ca chain.pem --token-file other --take-over -- cat
"$toystore" trigger audit --table orders --secret-file secret --take-over -- cat >taken.log 2>&1 </dev/null &
started+=("$!")
ends "${started[-2]}" 60
((status == 6)) || fail "the trigger that was taken over has ended with $status" audit.log
eventually is_held "${started[-1]}"
echo "an administrator runs the trigger of a token only with --take-over"
