#!/usr/bin/env bash
# runs: alone
# Two clusters of the previous release are upgraded one node after another, while clients use all nodes. No acknowledged
# write is lost or repeated, and each release's command line works with the other's nodes and backups.
#
# The first has plain keys, which are reaped and compared meanwhile. The second has tables, queues and racing puts, and
# an archive, which holds reaping back. Its standby, follower and trigger go on. Then the standby is upgraded, and
# promoted.
# shellcheck source=Tests/BlackBox/lib/archive.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/archive.sh"
# shellcheck source=Tests/BlackBox/lib/previous-release.sh
source "$root/Tests/BlackBox/lib/previous-release.sh"
# shellcheck source=Tests/BlackBox/rolling-upgrade/loads.sh
source "$root/Tests/BlackBox/rolling-upgrade/loads.sh"
unset TOYSTORE_TABLE_SHARDS
with_atomic_port=1

# start_previous OPTION…: starts three nodes of the previous release. `$toystore` is then its command line.
start_previous() {
    cluster_options=(--event-loops 2 "$@")
    node_program=$old/toystore-node start_cluster 3 0
}

stop_previous() {
    stop_node "$1"
    ((status == 0)) || fail "n$1 has ended with $status" "n$1.log"
}

start_upgraded() { serve "$1" "${cluster_options[@]}" && settle; }

# is_healthy COUNT: the check of both releases passes at each node, and so many members are upgraded.
is_healthy() {
    local programs index
    for programs in "$old" "$new"; do
        for index in 3 2 1; do eventually at "$index" "$programs/toystore" status --check; done
    done
    (($(grep -cF " $previous_release.0" out) == 3 - $1)) || fail "the status has wrong releases" out
}

# -- Plain keys and atomic operations --

start_previous --reap-every 2s --compare-every 10s
begin_keys
for index in 1 2 3; do
    stop_previous "$index"
    # The others keep hints for it.
    serves $((index % 3 + 1))
    start_upgraded "$index"
    serves 1 2 3
    is_healthy "$index"
    # Each key has another coordinator, so programs run at nodes of both releases.
    for port in "${ports[@]}"; do resp $((port + 2)) "HINCRBY hash"{1..8}" field 1" >out; done
    [[ $(<out) =~ ^(:$((3 * index)) ?){8}$ ]] || fail "the releases disagree about a hash" out
    prints "^$index$" "$new/toystore" increment counter
    prints "^$index$" "$old/toystore" get counter --r all
    succeeds "$old/toystore" explain counter
done
end_keys
eventually "$new/toystore" repair --now --check
echo "a cluster of $previous_release is upgraded while it reaps and compares its keys"
kill_now "${pids[@]}"
started=()
rm -rf n[1-3]

# -- Tables and queues, with an archive, a standby and a trigger --

copies=("$venv/bin/python" "$root/Tests/BlackBox/tables/copies.py")
streams=("$venv/bin/python" "$root/Tests/BlackBox/tables/triggers.py")

# is_followed INDEX: puts an item at this node, and waits until the trigger and the standby have it.
is_followed() {
    succeeds "${streams[@]}" put $((ports[$1] + 1)) source "item-$1"
    eventually grep -q "item-$1" events
    await_point
    eventually holds ".standby.point >= $point" at 4 "$new/toystore" status --check
}

# restores PROGRAMS BACKUP: deletes a table, and has this command line bring it back.
restores() {
    succeeds "${copies[@]}" show orders
    mv out shown
    succeeds "${copies[@]}" delete orders
    prints 'orders was restored' "$1/toystore" restore "$2" --table orders
    succeeds "${copies[@]}" show orders
    cmp shown out || fail "the table that $1/toystore has restored differs"
}

start_previous --archive "${place[@]}" --archive-every 2s
use_tables "${ports[1]}"
succeeds "${copies[@]}" fill
succeeds "$old/toystore" backup before
succeeds "${streams[@]}" create $((ports[1] + 1)) source
background trigger "$old/toystore" trigger copy --table source -- tee -a events
eventually holds '.triggers[0].holder' "$old/toystore" trigger --table source --list
begin_groups
await_point
node_program=$old/toystore-node serve 4
at 4 background follower "$old/toystore" restore "${place[@]}" --follow
follower=$pid
says follower '^following' 120

for index in 1 2 3; do
    stop_previous "$index"
    advances "without n$index"
    start_upgraded "$index"
    advances "after the upgrade of n$index"
    for programs in "$old" "$new"; do prints '^accounts +id .* balance$' "$programs/toystore" tables; done
    is_healthy "$index"
    ((index != 1)) || restores "$new" before
    ((index != 2)) || prints '"oneInstant" : true' "$new/toystore" backup mixed --json
    is_followed "$index"
    ((index < 3)) || break
    python3 -B "$root/Tests/BlackBox/racing-writes/everywhere.py" 127.0.0.1:{"${ports[1]}","${ports[2]}","${ports[3]}"} ||
        fail "racing puts have wrong results in a mixed cluster"
done
for index in 1 2 3; do
    eventually curl -s -m 60 --fail-with-body -X PUT -d "value $index" "$(url "$index" '/v1/kv/local?w=local')"
    prints "^value $index$" curl -s -m 60 "$(url "$index" '/v1/kv/local?r=local')"
done
end_groups
prints '^item-1 item-2 item-3$' jq -rs '[.[].Records[].dynamodb.Keys.id.S] | unique | join(" ")' events
prints '"oneInstant" : true' "$new/toystore" backup after --json
succeeds "$old/toystore" backup after --verify
restores "$old" after

kill_now "$follower"
stop_node 4
serve 4
await_point
for programs in "$old" "$new"; do succeeds "$programs/toystore" archive "${place[@]}" --verify; done
parts=(--table={orders,accounts,source})
contents "${parts[@]}" >original
kill_now "${pids[@]:1:3}"
toystore=$new/toystore TOYSTORE_NODE=127.0.0.1:${ports[4]}
succeeds holds ".point >= $point" "$toystore" promote --archive "${place[@]}"
has original "${parts[@]}"
echo "a cluster of $previous_release is upgraded with its tables, queues, archive, standby and trigger"
