#!/usr/bin/env bash
# runs: release
# Keys are deleted while a replica is down, and reaped after its return. Then an old copy of a data directory is put
# back, with their values and hints for them. They are never readable again, until an operator restores one.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
export TOYSTORE_REAP_EVERY=1s
start_cluster 3 10

# prints PATTERN COMMAND…: succeeds if the command's output matches.
prints() { grep -E "$1" <("${@:2}" 2>&1 | tee /dev/stderr); }
quarantine() { "$toystore" quarantine --node "127.0.0.1:${ports[2]}" "$@"; }

stop_node 3
# The coordinator stores the hint. While it catches up, n2 coordinates only keys of which it is the first owner.
for hinted in hinted{1..100}; do prints ' 1 n2 ' "$toystore" locate "$hinted" &>/dev/null && break; done
eventually "$toystore" put "$hinted" old --node "127.0.0.1:${ports[2]}"
eventually prints 'n2 has a hint for n3' "$toystore" explain "$hinted"
stop_node 2
cp -a "$folder/n2" "$folder/backup"
restart 2
for key in 0 1 "$hinted"; do eventually "$toystore" delete "$key"; done
eventually "$toystore" put 2 changed

"$toystore" reap --now >"$folder/out" 2>&1
(($? == 1)) && grep -q 'tombstones wait for n3 (down' "$folder/out" || fail "n3 is not waited for" "$folder/out"
eventually prints 'not reaped yet because of n3$' "$toystore" explain 0
restart 3
eventually "$toystore" put brief value --ttl 1s --w all
# Nothing is left of registers either: of a lock that expires or is released, a counter, and a condition that fails.
eventually prints 'has no value' "$toystore" put unwritten value --if-present --atomic
eventually "$toystore" put expiring holder --if-absent --atomic --ttl 1s
eventually "$toystore" put released holder --if-absent --atomic
eventually "$toystore" put counter 1 --w all
eventually "$toystore" increment counter
for key in released counter; do
    eventually prints '^NAME +PROMISE' "$toystore" explain "$key"
    eventually "$toystore" delete "$key"
done
for key in 0 1 "$hinted" brief expiring released counter unwritten; do
    eventually prints ': no copy exists$' "$toystore" explain "$key"
done
eventually prints '^no tombstones are left' "$toystore" reap
for node in 1 2 3; do
    eventually prints '^toystore_unproven_reaps_total 0$' curl -s "$(url "$node")/metrics"
done

stop_node 2
rm -r "$folder/n2" && mv "$folder/backup" "$folder/n2"
restart 2
deadline=$((SECONDS + 60))
until grep -q '^ready ' "$folder/n2.log"; do
    ((SECONDS <= deadline)) || fail "n2 does not get ready" "$folder/n2.log"
    for node in 1 2 3; do
        curl -sf -m 10 "$(url "$node")/v1/kv/0" && fail "a deleted value is back at n$node" "$folder/n2.log"
    done
done
says n2 'the store was checked' 60
settle
eventually "$toystore" repair --now --check
for key in 0 1 "$hinted"; do
    [[ $(curl -s -o /dev/null -w '%{http_code}' "$(url 2)/v1/kv/$key?r=all") == 404 ]] || fail "$key is back" "$folder/n2.log"
done
[[ $(curl -s "$(url 2)/v1/kv/{2,3}?r=all") == 'changedvalue 3' ]] || fail "other values are wrong" "$folder/n2.log"

eventually prints '^3 keys in the quarantine' quarantine
eventually prints '^n2 has 3 keys in its quarantine' "$toystore" status
eventually prints '"quarantinedAt":\["n2"\]' curl -s "$(url 1)/v1/explain/0"
quarantine --discard >"$folder/out" 2>&1 && fail "all keys are discarded without --all" "$folder/out"
quarantine --restore 1 >"$folder/out" 2>&1 || fail "a key cannot be restored" "$folder/out"
[[ $(curl -s "$(url 3)/v1/kv/1") == 'value 1' ]] || fail "the restored key cannot be read"
eventually prints '"quarantined":1' curl -s -X POST "$(url 2)/v1/quarantine/0?action=discard"
eventually prints '^1 key discarded' quarantine --discard --all
echo "deleted and expired keys are reaped, and an old data directory with hints does not bring them back"
