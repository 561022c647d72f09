#!/usr/bin/env bash
# runs: release
# A backup is restored into a cluster whose new owners do not hold their partitions yet. Reads find all keys at once.
# shellcheck disable=SC1091,SC2154 # lib/nodes.sh sets the variables.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
start_cluster 1 0
printf '{"key":"k/%s","values":[{"value":"eA=="}]}\n' {1..100} | "$toystore" import - >/dev/null || fail "no import"
"$toystore" backup "$folder/backup" >"$folder/out" 2>&1 || fail "no backup" "$folder/out"
kill_now "$pid"

new_port
export TOYSTORE_NODE=127.0.0.1:$port TOYSTORE_TRANSFER_RATE=64KiB
start m1 --port "$port" --engine memory --partitions 8 --replicas 1
says m1 '^ready ' 60
# These take minutes to move.
head -c 500000 /dev/urandom >"$folder/large"
curl -sf -T "$folder/large" "http://127.0.0.1:$((port + 1))/v1/kv/large[1-80]" || fail "no large values"
new_port
start m2 --port "$port" --engine memory --seed "$TOYSTORE_NODE"
is_joining() { "$toystore" status --json | grep '"state":"joining"'; }
eventually is_joining

"$toystore" restore "$folder/backup" --revive >"$folder/out" 2>&1 || fail "no restore" "$folder/out"
found=$(curl -s -o /dev/null -w '%{http_code}\n' "http://127.0.0.1:$((port + 1))/v1/kv/k/[1-100]?sloppy=false" | grep -c 200)
((found == 100)) || fail "only $found of 100 restored keys are found" "$folder/out"
is_joining >/dev/null || fail "the join has ended too early for this test" "$folder/m2.log"
echo "keys that are restored during a join are found at once"
