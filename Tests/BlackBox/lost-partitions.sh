#!/usr/bin/env bash
# runs: release
# Three of six members are removed with the last copies of a queue, some shards and some keys. These fail, the check
# fails and the archive stands still, until an operator has restored them and accepted the rest.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
# shellcheck source=Tests/BlackBox/lib/three-kinds.sh
source "$root/Tests/BlackBox/lib/three-kinds.sh"

with_atomic_port=1
cluster_options+=(--archive "$folder/archive" --archive-every 1s)
start_cluster 6 0
fill 1 100
# So many that each partition has some.
succeeds curl -sSf -m 60 -X PUT --data value "$(url 1 '/v1/kv/plain[101-700]?w=all')"
succeeds "$toystore" wait --archive --at-most 120s
succeeds "$toystore" explain --atomic-db 0
mapfile -t lost < <(grep ^replicas out | grep -oE 'n[1-6]')
((${#lost[@]} == 3)) || fail "the database does not have three owners" out
for index in 1 2 3 4 5 6; do
    if [[ " ${lost[*]} " == *" n$index "* ]]; then kill_now "${pids[index]}"; else left=$index; fi
done
export TOYSTORE_NODE=127.0.0.1:${ports[left]}
eventually "$toystore" remove "${lost[@]}" --force last-copy
settle
points=$(find archive/points -type f | wc -l)

stop_node "$left" && restart "$left" "${cluster_options[@]}"
settle
prints '^-REFUSED.*no owner has' atomic "$left" 'LLEN jobs'
refused 1 'partitions? was lost with removed members' "$toystore" status --check
refused 1 'atomic database 0 has lost data' "$toystore" repair --lost
grep -qE 'partitions? ha(s|ve) lost all earlier data' out || fail "the partitions are not named" out
if grep -qE '^(shard|the catalogue) .*(orders|definitions)' out; then
    dynamo "$left" Scan '{"TableName": "orders"}' >scanned 2>&1 && fail "a table that has lost a shard reads as whole" scanned
fi
refused 3 'lost with removed members' "$toystore" backup nightly
curl -s -m 60 -o /dev/null -w '%{http_code} %{url}\n' "$(url "$left" '/v1/kv/plain[1-700]?r=all')" >codes
grep -vE '^(200|503) ' codes && fail "a lost key reads as absent"
gone=$(grep -m 1 '^503 ' codes | grep -oE 'plain[0-9]+') || fail "no plain key is lost" codes
way_out='lost with removed members.*toystore repair --accept-loss'
for command in "GET $gone" "SET $gone new" "SET $gone new NX" "INCR $gone" 'KEYS *'; do
    prints "^-REFUSED.*$way_out" resp $((ports[left] + 2)) "$command"
done
for path in '/v1/keys?order=key' /v1/changes; do prints "$way_out" curl -s -m 60 "$(url "$left" "$path")"; done
refused 3 "$way_out" "$toystore" keys
refused 3 "$way_out" "$toystore" export all.jsonl
refused 1 'partition [0-9]+ is lost' "$toystore" export rest.jsonl --skip-lost
(($(grep -c '"values"' rest.jsonl) == $(grep -c '^200 ' codes))) || fail "the export lacks keys that are left" rest.jsonl
(($(find archive/points -type f | wc -l) == points)) || fail "the archive has a point of the damaged cluster"
echo "what was lost with three members does not pass for whole or empty"

succeeds "$toystore" restore archive --atomic-db 0 --replace
succeeds "$toystore" restore archive --table orders --replace --accept-loss
for _ in 1 2; do succeeds "$toystore" restore archive --as-writes ''; done
succeeds "$toystore" repair --accept-loss
eventually has_all "$left" 700 100 100
prints '^value[0-9]*$' "$toystore" get "$gone"
# If the archive's logbook was lost too, the check asks for an adoption once the archiver has tried the place again.
asks_or_goes_on() {
    "$toystore" status --check >checked 2>&1
    grep -q adopt-archive checked || "$toystore" wait --archive --at-most 2s
}
eventually asks_or_goes_on
grep -q adopt-archive checked && succeeds "$toystore" repair --adopt-archive "$folder/archive"
is_whole
succeeds "$toystore" wait --archive --at-most 120s
echo "the archive brings everything back, and goes on once the loss is accepted"
