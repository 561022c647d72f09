#!/usr/bin/env bash
# runs: optimized
# Nine minutes of real clusters under faults. Together, the seeds draw every class that the nodes are meant to survive.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
cd "$root" || exit 1
source tools/lib/builds.sh
teardown=$(dirname "$node_program")/toystore-teardown
[[ -x $teardown ]] || fail "there is no $teardown: build it first (swift build --product toystore-teardown)"
build_programs toystore-node >"$folder/build.log" 2>&1 || fail "the nodes cannot be built" "$folder/build.log"

# passes_with SEED OPTION…: a run with these options breaks no rule.
passes_with() {
    "$teardown" run --seed "$@" --nodes 4 --seconds 30 --node "$static_programs/toystore-node" \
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
