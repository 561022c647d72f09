#!/usr/bin/env bash
# runs: release
# One bit is flipped at a seeded place of a log with plain keys, a queue and a table: on one node, on one of three, or on
# all three. Each read is right or names the damage, and the commands of Recovery.md lead to a cluster that passes its
# check and can be backed up. TRIALS is the number of places for each size of cluster, and FIRST_SEED the first seed.
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
# shellcheck source=Tests/BlackBox/lib/three-kinds.sh
source "$root/Tests/BlackBox/lib/three-kinds.sh"

count=12
named='damaged|are lost|no owner has'
with_atomic_port=1
cluster_options=(--event-loops 1)

# flip INDEX: flips a bit before the last write, in which damage would look like a write that a crash has torn.
flip() {
    local file end offset byte
    IFS=: read -r file end _ < <(grep -Habo last-but-one "n$1"/store/segment-*.log | tail -n 1)
    offset=$((draw / 8 % end))
    byte=$(od -An -tu1 -j "$offset" -N 1 "$file")
    printf %b "\\0$(printf %03o $((byte ^ 1 << draw % 8)))" | dd of="$file" bs=1 seek="$offset" conv=notrunc status=none
}

# judge WHAT PATTERN COMMAND…: fails unless the output of a command matches, or names the damage.
judge() {
    "${@:3}" >out 2>&1
    grep -qE -- "$2" out && return
    grep -qE "$named" out || fail "seed $trial: $1 is wrong, and no damage is named" out
    has_failed=1
}

read_all() {
    local number
    for ((number = 1; number <= count; number++)); do
        judge "plain$number" "^value$number\$" curl -s -m 60 "$(url 1 "/v1/kv/plain$number")"
    done
    judge "the queue" "^$(seq -s ' ' -f 'job%g' "$count")\$" atomic 1 'LRANGE jobs 0 -1'
    judge "the table" "\"Count\":$count," dynamo 1 Scan '{"TableName": "orders"}'
}

recover() {
    if ((has_failed)) || ! "$toystore" repair --lost >out 2>&1; then
        "$toystore" repair --accept-loss >out 2>&1 || grep -q 'Replace database 0' out || fail "seed $trial: no way out" out
        grep -q 'Replace database 0' out && prints '^\+OK$' atomic 1 FLUSHDB
    fi
    is_whole
}

for size in 1 3; do
    rm -rf n? killed stopped && pids=()
    start_cluster "$size" 0
    fill 1 "$count"
    for key in last-but-one last; do succeeds "$toystore" put "$key" value --w all; done
    kill_now "${pids[@]}"
    mkdir killed && cp -a n? killed
    for ((index = 1; index <= size; index++)); do restart "$index" "${cluster_options[@]}"; done
    settle
    for ((index = 1; index <= size; index++)); do stop_node "$index"; done
    mkdir stopped && cp -a n? stopped
    failures=0
    for ((trial = ${FIRST_SEED:-1}; trial < ${FIRST_SEED:-1} + ${TRIALS:-8}; trial++)); do
        draw=$((16#$(md5sum <<<"$trial" | cut -c 1-12)))
        rm -r n? && cp -a "$( ((trial % 2)) && echo killed || echo stopped)"/n? .
        for ((index = 1; index <= size; index++)); do
            if ((index == 1 || trial % 4 < 2)); then flip "$index"; fi
            restart "$index" "${cluster_options[@]}"
        done
        settle
        has_failed=0
        read_all
        recover
        failures=$((failures + has_failed))
        kill_now "${pids[@]}"
    done
    echo "cluster of $size: after $failures of ${TRIALS:-8} flips a read has named damage, and all ended with a check and a backup"
done
