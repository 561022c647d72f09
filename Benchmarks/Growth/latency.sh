# The part `latency` of run. Sourced, not run.
# shellcheck disable=SC2154 # cluster.sh has the variables.

# measure_latency NAME WARMUP COMMAND…: prints a row for an open loop while a command runs.
measure_latency() {
    local cpu generator began
    "${mixed[@]}" --rate "$rate" --seed "$RANDOM" --warmup "$2" --duration 1800s >load.json 2>load.log &
    generator=$!
    started+=("$generator")
    sleep 0.3
    cpu=$(cpu_milliseconds "${!pids[@]}") began=$EPOCHREALTIME
    "${@:3}"
    cpu="($(cpu_milliseconds "${!pids[@]}") - $cpu) / 1000"
    { kill -INT "$generator" && wait "$generator"; } || fail "the load has failed" load.log
    jq -r --arg name "$1" "($EPOCHREALTIME - $began) as \$seconds |"'
        def worse(f): [.operations[].latency | f] | max / 100 | round / 10;
        [$name, ($seconds | round), worse(.p50), worse(.p99), worse(.p999),
            ([.unsent, .operations[].failures[]] | add), ('"$cpu"' / $seconds * 100 | round / 100)]
        | "| \(join(" | ")) |"' load.json
}

join_fourth() {
    local log
    toystore plan --admit n4 --commit >plan.log 2>&1 || fail "the join is refused" plan.log
    until read -rd '' log <n4.log; [[ $log == *'this node is up'* ]]; do keep_waiting 0.05; done
    keep_waiting 5
}

leave_fourth() {
    toystore plan --leave n4 --commit >plan.log 2>&1 || fail "the leave is refused" plan.log
    toystore wait --at-most 30m >wait.log 2>&1 || fail "the leave does not end" wait.log
}

kill_and_wait() {
    kill_now "$1"
    keep_waiting 20
}

latency() {
    local before third
    begin_with 3 1
    # Clients use the two nodes that stay.
    mixed=("${load[@]::9}" --keys "$1")
    "${mixed[@]}" --mix get --w all --in-flight 64 --warmup 1ms --duration 100ms 2>load.log |
        jq -e '.unwrittenKeys == 0' >/dev/null || fail "not all keys were written" load.log
    mixed+=(--no-preload)
    rate=${RATE:-$("${mixed[@]}" --duration 5s 2>load.log | jq '[.operations[].perSecond] | add / 3 | floor')}
    start_waiting 4
    sync
    echo $'\n'"$rate requests a second"$'\n'
    printf '| phase | seconds | p50, ms | p99, ms | p99.9, ms | failed | cores |\n|---|---|---|---|---|---|---|\n'
    measure_latency "at rest" 300ms keep_waiting 20
    measure_latency "a join" 300ms join_fourth
    # The member stops when it has left.
    unset 'pids[4]'
    measure_latency "a leave 5 s after it" 300ms leave_fourth
    toystore wait >wait.log 2>&1 || fail "the cluster does not settle" wait.log
    before=$(copied_bytes)
    while [[ $(copied_bytes) == "$before" ]]; do
        "${mixed[@]}" --mix put --seed "$RANDOM" --warmup 1ms --duration 1s >load.log 2>&1 ||
            fail "overwrites have failed" load.log
    done
    before=$(copied_bytes)
    measure_latency "a compaction" 300ms keep_waiting 20
    [[ $(copied_bytes) != "$before" ]] || fail "the compaction has ended before its measurement"
    third=${pids[3]}
    unset 'pids[3]'
    measure_latency "a kill, after its first second" 1300ms kill_and_wait "$third"
}
