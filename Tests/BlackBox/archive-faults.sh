#!/usr/bin/env bash
# runs: release
# Transfers between two tables keep their sum at each point of an encrypted archive in S3, and in a promoted standby,
# during a join and kills of nodes, of the follower and of the server. A deleted table and a flushed queue come back.
# shellcheck source=Tests/BlackBox/lib/s3.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/s3.sh"

# run_nodes INDEX…: starts new members, or those that have ended, and waits until they have their data.
run_nodes() {
    local index
    for index in "$@"; do serve "$index" --seed "127.0.0.1:${ports[1]}" "${cluster_options[@]}"; done
    settle
}

# find_archiver: puts the index of the archiver into `archiver`, and that of another node into `bystander`.
find_archiver() {
    eventually holds ".archive.lastPoint.number >= $point" "$toystore" status
    archiver=$(jq -nr 'input.archive.archiver[1:]' out)
    bystander=$((archiver % 3 + 1))
    use_tables "${ports[bystander]}"
}

# advances WHEN: waits for further transfers, and for a point that must have them. Their sum is in `total`.
advances() {
    local began=$SECONDS
    eventually awk -v goal=$(($(wc -l <transfers.log) + 10)) '{ print } END { exit NR < goal }' transfers.log
    total=$(jq -s add transfers.log) || fail "the transfers have failed" transfers.log
    await_point
    echo "$point $total" >>acknowledged
    echo "the archive has reached point $point $1, in $((SECONDS - began)) s"
}

follow() {
    at 5 background follower "$toystore" restore "${place[@]}" --follow
    follower=$pid
}

succeeds "$toystore" secret key
bucket=toystore-$EPOCHSECONDS-$$
place=("s3://$bucket/shop" --archive-key-file key)
cluster_options+=(--archive "${place[@]}" --archive-every 2s)
with_atomic_port=1
start_cluster 3 10
TOYSTORE_NODE+=,127.0.0.1:${ports[2]}
use_tables "${ports[1]}"
refused 4 'bucket does not exist' archive
eventually reports 'bucket does not exist'
succeeds "${client[@]}" prepare "$bucket"
AWS_SECRET_ACCESS_KEY=wrong refused 4 'Check the access key' archive
succeeds "${client[@]}" fill orders 3000
prints '^:300$' resp $((ports[1] + 3)) "RPUSH queue $(echo job-{1..300})"
parts=(--table=orders --atomic-db=0 --prefix=7)
contents "${parts[@]}" >original
background transfers "${client[@]}" transfer "$(url 1)" "$(url 2)" "$(url 3)"
load=$pid
advances "before any fault"
serve 5 --table-shards 2
follow

find_archiver
succeeds "${client[@]}" kill_during_restore orders "${pids[archiver]}"
advances "without the archiver n$archiver"
run_nodes "$archiver"
find_archiver
kill_now "${pids[bystander]}" "$follower"
follow
advances "without n$bystander"
run_nodes "$bystander"

if [[ -z ${S3_PORT-} ]]; then
    kill_now "$server"
    succeeds "${client[@]}" stop_during_backup left "${pids[bystander]}"
    ends "${pids[bystander]}" 60
    ((status == 0)) || fail "a node does not stop cleanly while a call waits" "n$bystander.log"
    run_nodes "$bystander"
    eventually reports 'cannot reach'
    says follower '^stalled' 60
    start_minio
    advances "after a kill of MinIO"
    eventually holds '.namedBackups[0].name == "waiting"' archive
fi

before=$instant
succeeds dynamodb delete-table --table-name orders
prints '^\+OK$' resp $((ports[1] + 3)) FLUSHDB
run_nodes 4
advances "after the join of n4"
kill_now "${pids[@]}"
run_nodes {1..4}
serve 5
succeeds restore --table orders --atomic-db 0 --at "$before"
has original "${parts[@]}"
advances "after a kill of all nodes"
eventually "$toystore" status --check

eventually holds ".standby | .point >= $point and .followerHeard" at 5 "$toystore" status --check
prints '^standby: follows s3://.*, lag ' at 5 "$toystore" status
prints '^toystore_standby_lag_seconds [0-9]' curl -s "$(url 5 /metrics)"
prints promote at 5 "$toystore" put early value
kill_now "${pids[@]:1:4}" "$load"
TOYSTORE_NODE=127.0.0.1:${ports[5]}
use_tables "${ports[5]}"
refused 0 '^the cluster was promoted' "$toystore" promote --archive-key-file key
ends "$follower" 60
((status == 0)) || fail "the follower has failed" follower.log
succeeds "${client[@]}" check_sum "$total"
has original "${parts[@]}"
contents --table={left,right} >promoted

succeeds archive --verify
succeeds "${client[@]}" check_points "$toystore" "${place[@]}"
succeeds restore --table={left,right} --atomic-db=0 --replace
has promoted --table={left,right}
echo "$(wc -l <transfers.log) transfers keep their sum at each point, and in the promoted standby"
