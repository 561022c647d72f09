#!/usr/bin/env bash
# runs: release
# toystore-bench runs YCSB's six workloads on three nodes without a failure, routes its requests, and removes its keys.
# It fails if nodes serve old values.
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
source Tests/BlackBox/lib/optimized.sh
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source Tests/BlackBox/lib/nodes.sh
require_packages jq || exit 1
cd "$folder" || exit 1

bench() {
    "$PROGRAMS/toystore-bench" --target "127.0.0.1:${ports[1]}" --keys 500 --warmup 0 --duration 2s --in-flight 2 "$@" \
        >report 2>errors
}
holds() { jq -e "$1" report >/dev/null || fail "the report does not show: $1" report; }

start_cluster 3 0
for workload in a b c d e f; do
    bench --workload "$workload" --route --remove-keys --json || fail "workload $workload fails" errors
    holds 'all(.operations[]; .operations > 0 and .failures == {}) and .absent == 0'
    holds '.readsMustBeCurrent and all(.faults[]; . == 0) and (.timeline | length == 2) and .keysLeft == 0'
    [[ -z $("$toystore" keys) ]] || fail "workload $workload has left keys"
done
echo "the six workloads run"

bench --workload d --prefix toybench || fail "workload d fails without routes" errors
last=$("$toystore" keys --sorted | tail -n 1)
grep -q "^keys left: toybench00000000 to \($last\|$(printf 'toybench%08d' $((10#${last#toybench} + 1)))\);" report ||
    fail "the report does not name the last key, $last" report

bench --workload e --in-flight 8 --json || fail "many listings at once fail" errors
holds 'all(.operations[]; .failures == {}) and .units.latency == "microseconds"'
bench --mix put --write increment --json || fail "a run meets the keys of an earlier one" errors
holds 'all(.operations[]; .failures == {})'

requests() { curl -sf -m 20 "$(url "$1" /metrics)" | awk '/^toystore_requests_total.*put/ { sum += $2 } END { print sum + 0 }'; }
before=$(requests 2)
bench --mix put --route || fail "the routed load fails" errors
(($(requests 2) > before + 10)) || fail "a routed load has sent no request to a member that is not a target"
echo "it routes, and names its keys"

for index in 1 2 3; do
    stop_node "$index"
    PLANTED_BUG=oneReplicaConfirmsHead restart "$index"
done
settle
eventually "$toystore" status --check
# Only a race shows the bug, so the load is repeated.
for ((round = 0; round < 20; round++)); do
    bench --workload a --keys 20 --target "127.0.0.1:${ports[2]}" --target "127.0.0.1:${ports[3]}" || break
done
grep -q 'reads have missed acknowledged writes: 0 wrong, 0 missing, [1-9]' errors || fail "old values pass" report
echo "old values fail the command"
