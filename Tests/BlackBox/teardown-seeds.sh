#!/usr/bin/env bash
# runs: optimized
# Three minutes of real clusters under faults. Together, the seeds draw every class that the nodes are meant to survive.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
cd "$root" || exit 1
source tools/lib/builds.sh
teardown=$(dirname "$node_program")/toystore-teardown
[[ -x $teardown ]] || fail "there is no $teardown: build it first (swift build --product toystore-teardown)"
build_programs toystore-node >"$folder/build.log" 2>&1 || fail "the nodes cannot be built" "$folder/build.log"

for seed in 0 9 173; do
    "$teardown" run --seed "$seed" --nodes 4 --seconds 30 --atomic --node "$static_programs/toystore-node" \
        >"$folder/run.log" 2>"$folder/progress.log" || fail "seed $seed: $(head -n 40 "$folder/run.log")"
    tail -n 1 "$folder/run.log"
done
