#!/usr/bin/env bash
# runs: release
# A member misses writes and returns, and the two others lose their disks before it has caught up. After
# `repair --accept-loss`, an atomic database and a table have all that this member had before it left.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
export TOYSTORE_TIMEOUT=30s
with_atomic_port=1
# A slow transfer stands for a long absence.
cluster_options+=(--transfer-rate 64KiB)

# call INDEX OPERATION MEMBERS
call() { curl -s -H "X-Amz-Target: DynamoDB_20120810.$2" -d "{\"TableName\": \"items\", $3}" "$(url "$1" /)"; }
# redis INDEX COMMAND…
redis() { resp $((ports[$1] + 3)) "${@:2}"; }
write_to_all() { curl -s "$@" -X PUT -d 1 "$(url 1 '/v1/kv/probe?w=all&sloppy=false')"; }
# matches PATTERN COMMAND…
matches() { "${@:2}" >answer 2>&1; cat answer; grep -qE -- "$1" answer; }

# write NAME COUNT BYTES: writes keys and items, which lie between those of other names. They cannot be compressed.
write() {
    local number value
    for ((number = 1; number <= $2; number++)); do
        value=$(head -c "$3" /dev/urandom | base64 -w0)
        eventually matches OK redis 1 "SET $number-$1 $value" "SET $number-$1-too $value"
        eventually matches '^\{\}$' call 1 PutItem "\"Item\": {\"p\": {\"S\": \"$((number % 4))\"},
            \"s\": {\"S\": \"$number-$1\"}, \"$1\": {\"S\": \"$value\"}}"
    done
}

# old_items: prints the number of items that were written first.
old_items() {
    "$toystore" export --table items - 2>export.log | grep -c '"old"'
}

start_cluster 3 0
prints ACTIVE call 1 CreateTable '"BillingMode": "PAY_PER_REQUEST",
    "KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}, {"AttributeName": "s", "KeyType": "RANGE"}],
    "AttributeDefinitions": [{"AttributeName": "p", "AttributeType": "S"}, {"AttributeName": "s", "AttributeType": "S"}]'
write old 40 3000
succeeds "$toystore" repair --now
# A member that restarts would catch up at full speed.
kill -STOP "${pids[3]}"
eventually matches unavailable write_to_all
write missed 40 40000
kill -CONT "${pids[3]}"
eventually write_to_all -f
write late 4 9000
kill_now "${pids[@]}"
rm -r n1 n2

# The kept states outlast a crash.
restart 3
export TOYSTORE_NODE=127.0.0.1:${ports[3]}
for index in 4 5; do
    new_port
    ports[index]=$port
    restart "$index" --seed "$TOYSTORE_NODE"
    eventually matches "n$index" "$toystore" status
done
eventually "$toystore" remove n1 n2
settle

# Nothing goes back by itself.
eventually matches 'atomic database 0 can go back to n3.*commits? behind' "$toystore" repair --lost
succeeds "$toystore" repair --accept-loss
grep -q 'atomic database 0 has gone back to n3' out || fail "the report does not say that the database has gone back" out
for index in 3 4; do prints '^:40$' redis "$index" "EXISTS $(seq -s ' ' -f %g-old 40)"; done
prints '^40$' old_items
prints '^:1$' redis 4 'RPUSH queue job'
prints '^\{\}$' call 4 PutItem '"Item": {"p": {"S": "1"}, "s": {"S": "new"}}'
eventually "$toystore" status --check
echo "the last of three disks has kept what it had"
