#!/usr/bin/env bash
# runs: release
# The status names a trigger in trouble and settings that differ. A node with its own name in --replace joins, or takes
# the place of its lost disk. A restore outlasts the restart of its node. The journal gets the priorities of lines.
# shellcheck source=Tests/BlackBox/lib/archive.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/archive.sh"

call() {
    succeeds curl -sS --fail-with-body -m 60 -H "X-Amz-Target: DynamoDB_20120810.$1" "$(url 1)" \
        --json "{\"TableName\": \"orders\", $2}"
}
put() { call PutItem '"Item": {"p": {"S": "'"$1"'"}}'; }
# pod INDEX [ARGUMENT…]: starts a node as the example for Kubernetes does.
pod() {
    TOYSTORE_SEED=127.0.0.1:${ports[1]},127.0.0.1:${ports[2]},127.0.0.1:${ports[3]} \
        restart "$1" --expect 3 --replace "n$1" "${@:2}"
}
has_metric() { for index in 1 2 3; do curl -s "$(url "$index" /metrics)"; done | grep "$1"; }

for index in 1 2 3; do new_port && ports[index]=$port; done
for index in 1 2 3; do pod "$index"; done
for index in 1 2 3; do says "n$index" '^ready ' 60; done
export TOYSTORE_NODE=127.0.0.1:${ports[1]}
settle
succeeds "$toystore" put cart milk
kill_now "${pids[3]}"
rm -r n3
eventually reports n3
pod 3 --feed-history 2h
says n3 '^ready ' 60
settle
eventually holds '[.members[] | select(.state != "removed").name] | sort == ["n1", "n2", "n3"]' "$toystore" status --check
prints 'n1 and n3 differ in --feed-history' "$toystore" status
eventually holds 'all(.members[] | select(.answered); .freeBytes > 0)' "$toystore" status
echo "a node with an empty directory has taken its own place"

call CreateTable '"KeySchema": [{"AttributeName": "p", "KeyType": "HASH"}], "BillingMode": "PAY_PER_REQUEST",
    "AttributeDefinitions": [{"AttributeName": "p", "AttributeType": "S"}],
    "StreamSpecification": {"StreamEnabled": true, "StreamViewType": "KEYS_ONLY"}'
put early
eventually holds '.streams[0].records == 1' "$toystore" streams
background trigger "$toystore" trigger mailer --table orders --latest --lease 2s -- tee -a events
says trigger 'mailer' 60
put later
eventually grep -q later events
! grep -q early events || fail "a trigger with --latest has got an earlier record" events
eventually holds '.triggers[0].recordsBehind == 0' "$toystore" trigger --table orders --list
kill_now "$pid"
put missed
eventually has_metric '^toystore_trigger_records_behind.*mailer.* 1$'
succeeds "$toystore" streams --purge orders
eventually reports 'the trigger mailer has missed records, which are gone: it is not running'
succeeds "$toystore" trigger mailer --table orders --remove
eventually "$toystore" status --check
echo "the status has failed while a trigger had missed a record"

succeeds "$toystore" import --table orders - < <(printf '{"Item":{"p":{"S":"%d"},"text":{"S":"%0300000d"}}}\n' {1..20})
contents --table=orders >original
succeeds "$toystore" backup backup
background restore "$toystore" restore backup --table orders --as copy --rate 512KiB
restorer=$pid
says restore 'restoring table' 60
stop_node 1
# Longer than the detection of a failed node.
sleep 6
pod 1
ends "$restorer" 120
((status == 0)) || fail "the restore has not outlasted the restart of its node" restore.log
prints 'the stream of copy is off' cat restore.log
has original --table=copy
echo "a restore has outlasted the restart of its node"

: >journal
# shellcheck disable=SC2094
JOURNAL_STREAM=$(stat -c %d:%i journal) "$node_program" --data-dir n1 --port "$((port + 10))" 2>>journal
prints '^<2>toystore-node: ' cat journal
