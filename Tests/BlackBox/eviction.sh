#!/usr/bin/env bash
# runs: release
# With --evict-after, a member that stays down is removed, its copies are restored, and it cannot start again. The next
# one is not removed, because too few members would remain, and the status says so.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
keys=50
export TOYSTORE_EVICT_AFTER=5s
start_cluster 4 "$keys"

# shows PATTERN: waits until the status matches.
shows() {
    local deadline=$((SECONDS + 90))
    until "$toystore" status --wide >"$folder/status.log" && grep -qE -e "$1" "$folder/status.log"; do
        ((SECONDS <= deadline)) || fail "the status does not show \"$1\"" "$folder/status.log"
        sleep 0.5
    done
}

kill_now "${pids[4]}"
shows '^n4 .* removed '
grep -q 'n4 has been down for longer than --evict-after' "$folder"/n[123].log || fail "no log says why" "$folder/n1.log"
settle
start n4 --port "${ports[4]}" --data-dir "$folder/n4" --seed "127.0.0.1:${ports[1]}"
ends "$pid" 20
((status != 0)) || fail "n4 was evicted, but started again" "$folder/n4.log"
says n4 'this node was removed from its cluster' 1

kill_now "${pids[3]}"
shows '--evict-after does not remove n3, because there would be fewer members than replicas'
shows '^n3 .* down for [1-9]'
for ((key = 0; key < keys; key++)); do
    [[ $(curl -s -m 5 "$(url 2)/v1/kv/$key") == "value $key" ]] || fail "key $key is lost" "$folder/n2.log"
done
echo "one of four members is evicted, and the next one is not: $keys of $keys keys are there"
