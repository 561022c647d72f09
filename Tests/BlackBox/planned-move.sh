#!/usr/bin/env bash
# runs: release
# The guide's planned move to a standby, and back, loses no acknowledged write of any kind of data. The archives are in
# S3, and no point is due during either move.
# shellcheck source=Tests/BlackBox/lib/s3.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/s3.sh"
bucket=toystore-$EPOCHSECONDS-$$
succeeds "$venv/bin/python" -m awscli s3 mb "s3://$bucket"
with_atomic_port=1
parts=(--table=orders --atomic-db=0 --prefix=cart/)

# open_site FIRST: starts a cluster of three from this index on, with an archive of its own.
open_site() {
    local index options=(--archive "s3://$bucket/$1" --archive-every 10m)
    serve "$1" "${options[@]}"
    for index in $(($1 + 1)) $(($1 + 2)); do serve "$index" --seed "127.0.0.1:${ports[$1]}" "${options[@]}"; done
    at "$1" settle
}

# work_at INDEX: makes this node's cluster the primary of the clients, and adds to each kind of data.
work_at() {
    local key
    export TOYSTORE_NODE=127.0.0.1:${ports[$1]}
    use_tables "${ports[$1]}"
    for key in "$1"-{1..20}; do
        succeeds dynamo PutItem '"Item": {"id": {"S": "'"$key"'"}}'
        prints '^:[0-9]+$' resp $((ports[$1] + 3)) "RPUSH queue $key"
        prints '^\+OK$' resp $((ports[$1] + 2)) "SET cart/$key full"
    done
    prints '^:1$' resp $((ports[$1] + 2)) "DEL cart/$1-1"
}

dynamo() {
    curl -sS --fail-with-body -m 60 -H "X-Amz-Target: DynamoDB_20120810.$1" "$AWS_ENDPOINT_URL_DYNAMODB" \
        --json "{\"TableName\": \"orders\", $2}"
}

# move FROM TO: follows the archive of one site, lets that work, and takes the guide's steps.
move() {
    local index follower before
    open_site "$2"
    for index in "$1" "$2"; do succeeds at "$index" "$toystore" wait --archive; done
    at "$2" background follower "$toystore" restore "s3://$bucket/$1" --follow
    follower=$pid
    says follower '^following' 90
    work_at "$1"
    contents "${parts[@]}" >acknowledged
    succeeds "$toystore" wait --archive
    for index in "$1" $(($1 + 1)) $(($1 + 2)); do stop_node "$index"; done
    before=$(date -u +%FT%T.%3NZ)
    refused 0 '^the cluster was promoted' at "$2" "$toystore" promote --archive "s3://$bucket/$1"
    cp out promotion
    ends "$follower" 60
    at "$2" has acknowledged "${parts[@]}"
    succeeds at "$2" "$toystore" wait --archive
    prints . "$toystore" archive "s3://$bucket/$2" --json
    [[ $(jq -r '.window.from // ""' out) > $before ]] || fail "the window of the promoted cluster begins before $before" out
    echo "the move from n$1 to n$2 has kept all $(wc -l <acknowledged) keys and items"
}

open_site 1
use_tables "${ports[1]}"
succeeds dynamo CreateTable '"KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}], "BillingMode": "PAY_PER_REQUEST",
    "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}],
    "StreamSpecification": {"StreamEnabled": true, "StreamViewType": "KEYS_ONLY"}'
move 1 4
prints 'the stream of orders is off' cat promotion
move 4 7
eventually at 7 "$toystore" status --check
