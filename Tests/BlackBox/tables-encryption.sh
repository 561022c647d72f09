#!/usr/bin/env bash
# runs: release
# A table is called encrypted only while all members have --disks-are-encrypted. A cluster without the setting still
# restores it and follows it, and keeps its SSESpecification.
# shellcheck source=Tests/BlackBox/lib/archive.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/archive.sh"

# call INDEX OPERATION MEMBERS: sends a request to a node.
call() { curl -s -m 60 -H "X-Amz-Target: DynamoDB_20120810.$2" --data "{$3}" "$(url "$1" /)"; }

# describes INDEX TABLE STATUS REASON: whether a node describes a table with its key, a status, and part of a reason.
describes() {
    call "$1" DescribeTable "\"TableName\":\"$2\"" | jq -enc --arg status "$3" --arg reason "$4" \
        'input | ., (.Table.SSEDescription | .Status == $status and .KMSMasterKeyArn == "label"
            and (.StatusReason | contains($reason)))'
}

definition='"BillingMode":"PAY_PER_REQUEST","KeySchema":[{"AttributeName":"id","KeyType":"HASH"}],
    "AttributeDefinitions":[{"AttributeName":"id","AttributeType":"S"}],
    "SSESpecification":{"Enabled":true,"SSEType":"KMS","KMSMasterKeyId":"label"}'
archiving=(--archive archive --archive-keep 35d --archive-every 1s)

serve 1 "${archiving[@]}" --disks-are-encrypted true
export TOYSTORE_NODE=127.0.0.1:${ports[1]}
prints '"Status":"ENABLED"' call 1 CreateTable "$definition"',"TableName":"orders"'
prints '^\{\}$' call 1 PutItem '"TableName":"orders","Item":{"id":{"S":"kite"}}'
prints '"RecoveryPeriodInDays":35' call 1 UpdateContinuousBackups '"TableName":"orders",
    "PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":true,"RecoveryPeriodInDays":35}'
succeeds "$toystore" backup backup
await_point

serve 2 "${archiving[@]}" --seed "$TOYSTORE_NODE"
succeeds "$toystore" wait --members 2 --at-most 120s
for index in 1 2; do
    eventually describes "$index" orders DISABLED 'disks of n2 are'
    prints 'ValidationException.*disks of n2 are.*--disks-are-encrypted true' \
        call "$index" CreateTable "$definition"',"TableName":"other"'
    says "n$index" 'no table counts as encrypted.*disks of n2 are' 10
done
eventually "$toystore" status --check
kill_now "${pids[2]}"
TOYSTORE_DISKS_ARE_ENCRYPTED=true serve 2 "${archiving[@]}"
says n2 'disks-are-encrypted false is now true' 10
grep -q 'release .* is now' n2.log && fail "the setting is taken for another release" n2.log
eventually describes 1 orders ENABLED 'No KMS key'
kill_now "${pids[@]}"
echo "ok: the description follows the members"

serve 3
export TOYSTORE_NODE=127.0.0.1:${ports[3]}
prints '^\{"BackupSummaries":\[\]\}$' call 3 ListBackups ''
background follower "$toystore" restore archive --follow
eventually describes 3 orders DISABLED 'disks of n3 are'
kill_now "$pid"
succeeds "$toystore" promote --archive archive
for source in backup archive; do
    prints 'asks for encryption, but the disks of n3' "$toystore" restore "$source" --table orders --as "$source"
    succeeds describes 3 "$source" DISABLED 'disks of n3 are'
done
kill_now "${pids[3]}"
echo 'disks-are-encrypted: true' >n3.yaml
serve 3 --config n3.yaml
for table in orders backup archive; do
    eventually describes 3 "$table" ENABLED 'No KMS key'
    prints kite call 3 Scan "\"TableName\":\"$table\""
done
echo "ok: a standby and restores keep the setting, and claim nothing until their disks are declared"
