#!/usr/bin/env bash
# runs: alone
# Three nodes of release 0.6 are upgraded one after another, under the loads of rolling-upgrade-from-0.5.sh. Meanwhile
# they archive, and a standby, a follower and a trigger of 0.6 go on. Then the standby is upgraded, and promoted.
# With RELEASE=0.7 or 0.8, all of these are of that release.
version=${RELEASE:-0.6}
# shellcheck source=Tests/BlackBox/lib/upgrade.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/upgrade.sh"
streams=("$venv/bin/python" "$root/Tests/BlackBox/tables/triggers.py")
cluster_options+=(--archive "${place[@]}" --archive-every 2s)
start_earlier_cluster
succeeds "${streams[@]}" create $((ports[1] + 1)) source
background trigger "$old/toystore" trigger copy --table source -- tee -a events
eventually holds '.triggers[0].holder' "$old/toystore" trigger --table source --list
begin_loads
await_point
node_program=$old/toystore-node serve 4
at 4 background follower "$old/toystore" restore "${place[@]}" --follow
follower=$pid
says follower '^following' 120

# is_followed INDEX: puts an item at this node, and waits until the trigger and the standby have it.
is_followed() {
    succeeds "${streams[@]}" put $((ports[$1] + 1)) source "item-$1"
    eventually grep -q "item-$1" events
    await_point
    eventually holds ".standby.point >= $point" at 4 "$new/toystore" status --check
}

# A member of 0.7 coordinates the puts that it receives, until it knows of a later release.
puts_race() {
    local index
    for index in 1 2 3; do
        eventually holds "any(.members[]; .version | startswith(\"$version.\") | not)" at "$index" "$new/toystore" status
    done
    python3 -B "$root/Tests/BlackBox/racing-writes/everywhere.py" 127.0.0.1:{"${ports[1]}","${ports[2]}","${ports[3]}"} ||
        fail "racing puts have wrong results in a mixed cluster"
}

# refuses_local_quorums INDEX: this upgraded node names the members that have yet to be upgraded.
refuses_local_quorums() {
    local request names=('' 'n2, n3 run' 'n3 runs')
    for request in 'PUT kv/local?w=local' 'DELETE kv/local?w=local' 'GET kv/local?r=local' 'GET keys?r=local'; do
        prints "[\" ]${names[$1]} .*upgrade.*\"status\":400" curl -s -m 60 -X "${request% *}" "$(url "$1" "/v1/${request#* }")"
    done
}

for index in 1 2 3; do
    upgrade "$index"
    is_followed "$index"
    ((index < 3)) || break
    [[ $version == 0.6 ]] || puts_race
    [[ $version != 0.7 ]] || refuses_local_quorums "$index"
done
for index in 1 2 3; do
    eventually curl -s -m 60 --fail-with-body -X PUT -d "value $index" "$(url "$index" '/v1/kv/local?w=local')"
    prints "^value $index$" curl -s -m 60 "$(url "$index" '/v1/kv/local?r=local')"
done
end_loads
prints '^item-1 item-2 item-3$' jq -rs '[.[].Records[].dynamodb.Keys.id.S] | unique | join(" ")' events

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
echo "a rolling upgrade from $release, with an archive, a standby and a trigger: $(tail -n 1 queues.log)"
