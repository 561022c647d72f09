# The parts `store` and `segments` of run. Sourced, not run.
# shellcheck disable=SC2154,SC2034 # cluster.sh has the variables.

metric() { curl -sf "$(url "$1" /metrics)" | awk -v name="$2" '$1 == name { printf "%.0f\n", $2 }'; }
megabytes() { echo $(($(metric "$@") / 1000000)); }
seconds_since() { jq -n "($EPOCHREALTIME - $1) * 100 | round / 100"; }
figure_row() { echo "| $1 | $2 |"; }
size_row() {
    figure_row "memory and log of n$1 $2" \
        "$(megabytes "$1" process_resident_memory_bytes) MB, $(megabytes "$1" toystore_storage_disk_bytes) MB"
}

# start_large NODE OPTION…: starts a node, and waits until it is ready. Each step has half an hour.
start_large() {
    SECONDS=0
    start_node "$@"
    until grep -q '^ready ' "n$1.log"; do keep_waiting 0.02; done
}

timed_start() {
    local began=$EPOCHREALTIME
    start_large 1
    figure_row "$1" "$(seconds_since "$began") s, $(cpu_milliseconds 1) ms of CPU"
}

# cpu_of COMMAND…: prints the milliseconds of CPU that n1 takes while a command runs.
cpu_of() {
    local before
    before=$(cpu_milliseconds 1)
    "$@" >/dev/null || fail "$1 has failed"
    echo $(($(cpu_milliseconds 1) - before))
}

list_keys() {
    local count
    for ((count = 0; count < $1; count++)); do
        printf 'url = "%s"\n' "$(url 1 "/v1/keys?order=key&limit=10&start=key-$(printf %08d $((SRANDOM % keys)))")"
    done | curl -sf -K - | jq -se "length == $1"
}

listing_milliseconds() { list_keys 10 >/dev/null && jq -n "$(cpu_of list_keys 1000) / 1000"; }

await_quiet() {
    SECONDS=0
    while (($(cpu_of keep_waiting 5) > 250)); do :; done
}

delete_tenth() {
    local began=$EPOCHREALTIME
    SECONDS=0
    generate load redis delete --fill --keys $((keys / 10)) --connections 16 --depth 64
    figure_row "deleting a tenth" "$(seconds_since "$began") s"
    began=$EPOCHREALTIME SECONDS=0
    await '.members[0].tombstones == 0'
    figure_row "then until it is reaped" "$(seconds_since "$began") s"
    await_quiet
    size_row 1 "after that"
}

join_second() {
    local began=$EPOCHREALTIME
    seeds=(--seed "127.0.0.1:${ports[1]}")
    start_large 2
    await 'all(.members[]; .answered and .partitionsHeld == .partitionsOwned)'
    figure_row "a second node joins" "$(seconds_since "$began") s, $(cpu_milliseconds 2) ms of its CPU"
    size_row 2 "after its join"
}

large_store() {
    # A listing begins a feed, which would keep the tombstones for a quarter of an hour.
    local -x TOYSTORE_FEED_HISTORY=1s
    local began operation count
    remove_cluster
    seeds=() asked=(1) keys=$1
    start_large 1
    stop_node 1
    "$PROGRAMS/toystore-store-filler" nodes/n1 "$keys" || fail "the store is not filled"
    printf '\n| %s keys | |\n|---|---|\n' "$keys"
    timed_start "a start"
    # The node builds its key tables meanwhile.
    await_quiet
    size_row 1 "at rest"
    figure_row "a listing of ten keys" "$(listing_milliseconds) ms of CPU"
    # A few keys stay in the page cache.
    for count in "$keys" 10000; do
        for operation in get put; do
            for _ in 1 2 3; do keys=$count send "$operation" --connections 64 --warmup 1 --seconds 2; done >figures
            figure_row "a $operation among $count keys" "$(jq -s 'map(.microseconds) | sort | .[1] | round' figures) µs of CPU"
        done
    done
    await_quiet
    figure_row "idle" "$(cpu_of keep_waiting 60) ms of CPU in a minute"
    resp $((ports[1] + 2)) "SET expiring-"{1..5000}" x EX 86400" >/dev/null
    figure_row "idle, with keys that expire in all partitions" "$(cpu_of keep_waiting 240) ms of CPU in four minutes"
    began=$EPOCHREALTIME
    stop_node 1
    figure_row "a stop" "$(seconds_since "$began") s"
    timed_start "the start after it"
    delete_tenth
    join_second
}

# A segment has a quarter of the reserve, and so at most 63 of these values.
many_segments() {
    local -x TOYSTORE_DISK_RESERVE=4MiB
    local listing idle files
    begin_with 1 1
    keys=$(($1 * 63))
    send put --fill --bytes 16384 --connections 4 --depth 4 >/dev/null
    await_quiet
    listing=$(listing_milliseconds) idle=$(cpu_of keep_waiting 30) files=("/proc/${pids[1]}/fd"/*)
    echo "$(keys=1000 measure "$(metric 1 toystore_storage_segments)" 64) $listing | $idle | ${#files[@]} |"
}
