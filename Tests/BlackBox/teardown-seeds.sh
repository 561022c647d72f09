#!/usr/bin/env bash
# runs: release
# Nine minutes of real clusters under faults. Together, the seeds draw every class that the nodes are meant to survive.
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
teardown=${PROGRAMS:-.build/debug}/toystore-teardown
source Tests/BlackBox/lib/optimized.sh
source Tests/BlackBox/lib/nodes.sh
[[ -x $teardown ]] || fail "there is no $teardown: build it first (swift build --product toystore-teardown)"

# passes_with SEED OPTION…: a run with these options breaks no rule.
passes_with() {
    "$teardown" run --seed "$@" --nodes 4 --seconds 30 --node "$node_program" \
        >"$folder/run.log" 2>"$folder/progress.log" || fail "seed $*: $(head -n 40 "$folder/run.log")"
    tail -n 1 "$folder/run.log"
}

for seed in 0 9 173; do passes_with "$seed" --atomic; done
passes_with 2 --workload jobs --workload transfers --nemeses kill,join
passes_with 9 --workload jobs --workload transfers
passes_with 2 --workload table-transfers --workload table-counter --nemeses kill,join
passes_with 9 --workload table-transfers --workload table-counter

# This seed begins with a disk that hangs for 10 s. Among other classes, its node could be down at that moment.
for workload in jobs table-transfers; do
    passes_with 123 --workload "$workload" --nemeses pause
    grep -q 'the disk hangs' "$folder/progress.log" || fail "no disk has hung under $workload" "$folder/progress.log"
done
