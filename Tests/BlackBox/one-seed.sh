#!/usr/bin/env bash
# runs: ci
# A seed determines a run: debug and release builds, and processes in which sets and dictionaries iterate in another
# order, have the same trace hash.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1

source tools/lib/builds.sh
build_programs planted toystore-sim || exit 1
debug=${PROGRAMS:-${built[debug]}}/toystore-sim
if [[ ! -x $debug ]]; then
    echo "there is no $debug: build it first (swift build)" >&2
    exit 1
fi

# hash PROGRAM SEED: prints the trace hash of a short run.
hash() {
    "$1" run --seed "$2" --seconds 10 | sed -n 's/.*, trace \([0-9a-f]*\)$/\1/p'
}

failed=0
for seed in 6 7 8; do
    first=$(hash "$simulator" "$seed")
    for other in "$(hash "$simulator" "$seed")" "$(hash "$debug" "$seed")" \
        "$(SWIFT_DETERMINISTIC_HASHING=1 hash "$simulator" "$seed")"; do
        if [[ -z $first || $first != "$other" ]]; then
            echo "FAILED: seed $seed has the trace hashes '$first' and '$other'" >&2
            failed=1
        fi
    done
done
((failed)) || echo "a seed determines a run in debug and release builds, whatever the order of sets and dictionaries"
exit "$failed"
