#!/usr/bin/env bash
# runs: release
# Backups and exports stall until their snapshots have run out, while a transfer changes two tables. A backup begins
# again, and an export fails. With --partial they finish, each reader says that they are torn, and a whole backup stays.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
# shellcheck source=Tests/BlackBox/lib/three-kinds.sh
source "$root/Tests/BlackBox/lib/three-kinds.sh"
export TOYSTORE_TIMEOUT=30s
declare -A jobs

account() { printf '{"TableName":"%s","Item":{"id":{"S":"account"},"balance":{"N":"%d"}}}' "$@"; }
# balances LEFT RIGHT: sets both in one transaction.
balances() {
    succeeds dynamo 1 TransactWriteItems \
        "{\"TransactItems\":[{\"Put\":$(account left "$1")},{\"Put\":$(account right "$2")}]}"
}
# has_sum BACKUP SUM
has_sum() {
    local table sum=0
    for table in left right; do
        succeeds "$toystore" restore "$1" --table "$table" --as copy --replace
        succeeds dynamo 1 GetItem '{"TableName":"copy","Key":{"id":{"S":"account"}}}'
        ((sum += $(grep -oP '"N":"\K[0-9]+' out)))
    done
    succeeds dynamo 1 DeleteTable '{"TableName":"copy"}'
    ((sum == $2)) || fail "the accounts of $1 sum to $sum"
}
# begin NAME ARGUMENT…: starts the command line.
begin() {
    "$toystore" "${@:2}" >"$1.log" 2>&1 &
    jobs[$1]=$!
    started+=("$!")
}
has_begun_table() { find "$1/segments" -name 'table-*' -newer mark -size +1k | grep .; }
# stall_backup NAME [OPTION…]: stops a backup within the table `middle`, which it copies between the two others.
stall_backup() {
    touch mark
    begin "$1" backup "$1" --rate 1MiB "${@:2}"
    eventually has_begun_table "$1"
    kill -STOP "${jobs[$1]}"
}
# stall_export NAME [OPTION…]: stops an export that waits for the reader of its pipe.
stall_export() {
    local pipe
    mkfifo "$1.pipe"
    begin "$1" export "$1.pipe" --table middle "${@:2}"
    exec {pipe}<"$1.pipe"
    read -r -u "$pipe" || fail "the export has not begun" "$1.log"
    kill -STOP "${jobs[$1]}"
    cat <&"$pipe" >"$1.jsonl" &
    started+=("$!")
    jobs[$1.reader]=$!
}
# finishes NAME STATUS PATTERN
finishes() {
    kill -CONT "${jobs[$1]}"
    ends "${jobs[$1]}" 120
    if ((status != $2)) || ! grep -qE "$3" "$1.log"; then fail "$1 has ended with $status" "$1.log"; fi
}

start_cluster 1 0
for table in left middle right; do
    succeeds dynamo 1 CreateTable '{"TableName": "'$table'", "BillingMode": "PAY_PER_REQUEST",
        "KeySchema": [{"AttributeName": "id", "KeyType": "HASH"}],
        "AttributeDefinitions": [{"AttributeName": "id", "AttributeType": "S"}]}'
done
for id in {1..80}; do printf '{"Item":{"id":{"S":"%d"},"text":{"S":"%0100000d"}}}\n' "$id" 0; done >items
succeeds "$toystore" import --table middle items
balances 100 0
succeeds "$toystore" backup whole
cp -a whole kept

stall_backup whole
stall_backup kept --partial
stall_backup torn --partial
balances 90 10
# A snapshot runs out after a minute.
sleep 75
finishes kept 3 'earlier backup in the directory is kept'
finishes torn 0 'are not of one instant'
finishes whole 0 'are of one instant'
grep -q 'beginning the tables and databases again' whole.log || fail "the snapshot has not run out" whole.log
has_sum whole 100
has_sum kept 100
has_sum torn 110
refused 0 'are not of one instant' "$toystore" backup torn --verify
refused 0 '"oneInstant" : false' "$toystore" restore torn --table left --as left-copy --json
refused 0 'are not of one instant' "$toystore" restore torn --table right --as right-copy
refused 1 'are not of one instant' "$toystore" restore torn
echo "a backup that stalls begins again, or records that it is torn"

stall_export failed
stall_export accepted --partial
sleep 75
finishes failed 3 'cannot be exported as it is at one instant'
finishes accepted 0 'are not of one instant'
ends "${jobs[accepted.reader]}" 60
refused 0 'are not of one instant' "$toystore" import --table middle accepted.jsonl
echo "an export that stalls fails, or records that it is torn"
