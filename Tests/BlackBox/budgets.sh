#!/usr/bin/env bash
# runs: alone
# A put and a get at the Redis port stay within their budgets of allocations, and of calls that read or write. Requests
# for a table and a push at the atomic port also have budgets of rounds, which read or write a head or a page, and of
# the bytes that all nodes log.
#
# One request is in flight, so nothing is shared in a batch. A budget is a little above the count. Lower it with a
# change that saves some.
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
source Tests/BlackBox/lib/optimized.sh
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source Tests/BlackBox/lib/nodes.sh
require_packages python3 curl jq || exit 1
requests=500

clang -O2 -shared -fPIC -o "$folder/count.so" Tests/BlackBox/lib/count-allocations.c || fail "the counter does not build"
head -c 8 /dev/zero >"$folder/allocations"

# The nodes that get the loads.
asked=(1)

# load OPERATION: sends it once for each key to each of these nodes in turn, and fails unless all succeed.
load() {
    local index generator
    for index in "${asked[@]}"; do
        case $1 in
        put | get) generator=(load.py redis "$1" $((ports[index] + 2)) --keys "$requests") ;;
        push) generator=(load.py redis push $((ports[index] + 3)) --keys "$requests") ;;
        *) generator=(table_load.py dynamodb "$1" $((ports[index] + 1)) --size "$requests" --partition 100) ;;
        esac
        python3 -B "Benchmarks/lib/${generator[0]}" "${generator[@]:1}" --fill --connections 1 >"$folder/load" 2>&1
        grep -q "\"done\": $requests," "$folder/load" || return
    done
}

# Prints the allocations and the calls of all nodes so far.
counts() {
    local each
    od -An -tu8 "$folder/allocations" | tr -d '\n'
    for each in "${pids[@]}"; do cat "/proc/$each/io"; done | awk '/^sysc[rw]/ { calls += $2 } END { print "", calls }'
}

# Prints the rounds and the logged bytes of all nodes so far.
metrics() {
    local index
    for index in "${!ports[@]}"; do curl -s -m 60 "$(url "$index" /metrics)"; done | awk '
        $1 == "toystore_internal_requests_total" { rounds += $2 }
        $1 == "toystore_storage_written_bytes_total" { bytes += $2 }
        END { printf "%.0f %.0f\n", rounds, bytes }'
}

# within OPERATION ALLOCATIONS CALLS [ROUNDS BYTES]: timers only add to the counts, so the best of five loads decides.
within() {
    local attempt before
    for attempt in {1..5}; do
        # A request for the metrics allocates, so it stays outside of the counts.
        before=$(metrics)
        before="$(counts) $before"
        load "$1" || fail "a $1 has failed" "$folder/load"
        awk -v name="${#pids[@]} nodes, $1, load $attempt" -v requests=$((requests * ${#asked[@]})) -v budgets="${*:2}" '{
            split("allocations calls rounds bytes", units)
            for (each = 1; each <= split(budgets, most); each++) {
                count = ($(each + 4) - $each) / requests
                line = line sprintf(", %.2f %s (%s)", count, units[each], most[each])
                # Only the bytes can be 0, unless a counter is broken.
                if (count > most[each] || (count < 1 && units[each] != "bytes")) fails = 1
            }
            print name ":" substr(line, 2)
            exit fails
        }' <<<"$before $(counts) $(metrics)" && return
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
within put 29 7
within get 11 3.5
start_counted 3
within put 71 24.5
within get 29 13.5
# A hedged read asks one other replica, by hash. Some ask the third too.
start_counted 3 on
within get 16 7.7

# Any node may be the runner of a group. If all get the same load, a third of the requests arrive at their runner.
with_atomic_port=1 start_counted 3
asked=(1 2 3)
eventually load push
within push 275 35 1.15 14500
eventually curl -s -m 60 --fail-with-body -H 'X-Amz-Target: DynamoDB_20120810.CreateTable' \
    -d "$(jq -n --arg table items -f Benchmarks/lib/table.jq)" "$(url 1 /)"
eventually load PutItem
within PutItem 410 38 1.8 17000
# A read logs nothing, but the upkeep may write meanwhile.
within GetItem 118 7.5 1.1 20
# Two shards share their messages if they have the same runner, which depends on the random IDs of the nodes.
within TransactGetItems 310 14 3.6 20
