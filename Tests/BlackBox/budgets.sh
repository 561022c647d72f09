#!/usr/bin/env bash
# runs: optimized
# A put and a get at the Redis port stay within their budgets of allocations, and of calls that read or write.
#
# One request is in flight, so nothing is shared in a batch. A budget is a little above the count. Lower it with a
# change that saves some.
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
if [[ -z ${PROGRAMS-} ]]; then
    source tools/lib/builds.sh
    build_programs toystore-node >/dev/null || exit 1
    PROGRAMS=$PWD/$static_programs
fi
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source Tests/BlackBox/lib/nodes.sh
require_packages python3 || exit 1
requests=500

clang -O2 -shared -fPIC -o "$folder/count.so" Tests/BlackBox/lib/count-allocations.c || fail "the counter does not build"
head -c 8 /dev/zero >"$folder/allocations"

# load OPERATION: sends it once for each key to the first node, and fails unless all succeed.
load() {
    python3 -B Benchmarks/lib/load.py redis "$1" $((ports[1] + 2)) --fill --keys $requests >"$folder/load" 2>&1
    grep -q "\"done\": $requests," "$folder/load"
}

# Prints the allocations and the calls of all nodes so far.
counts() {
    local each
    od -An -tu8 "$folder/allocations" | tr -d '\n'
    for each in "${pids[@]}"; do cat "/proc/$each/io"; done | awk '/^sysc[rw]/ { calls += $2 } END { print "", calls }'
}

# within OPERATION ALLOCATIONS CALLS: the nodes' timers only add to the counts, so the best of five loads decides.
within() {
    local attempt before
    for attempt in {1..5}; do
        before=$(counts)
        load "$1" || fail "a $1 has failed" "$folder/load"
        awk -v name="${#pids[@]} nodes, $1, load $attempt" -v requests=$requests -v most="$2" -v most_calls="$3" '{
            allocations = ($3 - $1) / requests; calls = ($4 - $2) / requests
            printf "%s: %.1f allocations (%s), %.1f calls (%s)\n", name, allocations, most, calls, most_calls
            exit !(allocations >= 1 && allocations <= most && calls >= 1 && calls <= most_calls)
        }' <<<"$before $(counts)" && return
    done
    fail "a $1 exceeds its budget, which is in parentheses above"
}

# start_counted COUNT [HEDGING]
start_counted() {
    local index forming=()
    ((${#started[@]})) && kill_now "${started[@]}"
    started=() pids=() ports=()
    for ((index = 1; index <= $1; index++)); do
        new_port
        ports[index]=$port
        (($1 > 1)) && forming+=(--seed "127.0.0.1:$port")
    done
    (($1 > 1)) && forming+=(--expect "$1")
    for index in "${!ports[@]}"; do
        ALLOCATIONS=$folder/allocations LD_PRELOAD=$folder/count.so start "n$index" --port "${ports[index]}" \
            --data-dir "$folder/$port-$index" --event-loops 1 --hedging "${2:-off}" --compare-every 1d "${forming[@]}"
        pids[index]=$pid
    done
    for index in "${!ports[@]}"; do says "n$index" '^ready ' 60; done
    eventually load put
}

start_counted 1
within put 30 8.5
within get 14.2 3.5
start_counted 3
within put 72 27
within get 31 13.5
# A hedged read asks one other replica, by hash. Some ask the third too.
start_counted 3 on
within get 18.5 7.9
