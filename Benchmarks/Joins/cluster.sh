# The cluster of Benchmarks/Joins/run. Nodes are given by number. Sourced, not run.
for tool in curl jq ss; do
    command -v "$tool" >/dev/null || fail "$tool is missing: install it"
done
for index in 1 2 3 4 5; do
    new_port
    ports[index]=$port
done
data=${DATA:-$folder}/$megabytes
load=("$PROGRAMS/toystore-bench" load --json --value-size 1024)
seeds=()
for index in 1 2 3; do
    load+=(--target "127.0.0.1:${ports[index]}")
    seeds+=(--seed "127.0.0.1:${ports[index]}")
done

toystore() { TOYSTORE_NODE=127.0.0.1:${ports[1]} "$PROGRAMS/toystore" "$@" </dev/null; }
cluster_status() { curl -sf -m 5 "http://127.0.0.1:$((ports[1] + 1))/v1/cluster"; }
# member NODE FILTER: prints a part of a member's status.
member() { cluster_status | jq ".members[] | select(.name == \"n$1\") | $2"; }

# keep_waiting SECONDS: sleeps, or ends the script if a node has ended or the run has taken half an hour.
keep_waiting() {
    local index
    for index in "${!pids[@]}"; do
        kill -0 "${pids[index]}" 2>/dev/null || fail "n$index has ended" "$folder/n$index.log"
    done
    ((SECONDS < 1800)) || fail "the run has not ended after half an hour" "$folder/n1.log"
    sleep "$1"
}

# await CONDITION: waits until a condition of jq holds for the cluster's status.
await() {
    until [[ $(cluster_status | jq "$1") == true ]]; do keep_waiting 0.25; done
}

start_node() {
    start "n$1" --port "${ports[$1]}" --data-dir "$folder/nodes/n$1" "${seeds[@]}" "${@:2}"
    pids[$1]=$pid
}

start_three() {
    local index
    for index in 1 2 3; do start_node "$index" "$@"; done
    for index in 1 2 3; do says "n$index" '^ready ' 300; done
    await 'all(.members[]; .answered and .partitionsHeld == .partitionsOwned)'
}

start_waiting() {
    start_node "$1" --join manual "${@:2}"
    await "any(.members[]; .name == \"n$1\" and .answered)"
}

stop_nodes() {
    ((${#started[@]})) && kill_now "${started[@]}"
    started=() pids=()
}

create_data() {
    start_three --expect 3 --durability interval
    # The fourth node gets three quarters of the keys.
    "${load[@]}" --keys $((megabytes * 1000000 / 1024 * 4 / 3)) --mix get --w all --in-flight 64 --warmup 1ms \
        --duration 100ms | jq -e '.unwrittenKeys == 0' >/dev/null ||
        fail "not all keys were written" "$folder/n1.log"
    kill "${started[@]}"
    wait
    started=()
    mkdir -p "$(dirname "$data")"
    mv "$folder/nodes" "$data"
}

# Starts three nodes with a copy of the data.
restore_cluster() {
    SECONDS=0
    stop_nodes
    rm -rf "$folder/nodes"
    cp -a "$data" "$folder/nodes" || fail "the data cannot be copied"
    sync
    start_three
}

admit() {
    toystore plan --admit "n$1" --commit >"$folder/plan.log" 2>&1 || fail "n$1 is not admitted" "$folder/plan.log"
    admitted=$EPOCHREALTIME
}

# await_joined NODE: sets `joined` to the seconds from the admission until the node has all its partitions. It reads the
# log, because asking for the status would take processor time from the nodes.
await_joined() {
    until grep -q 'this node is up' "$folder/n$1.log"; do keep_waiting 0.05; done
    joined="($EPOCHREALTIME - $admitted)"
}

# Sets `settled` to the seconds from the admission until the former owners have given up their partitions.
await_settled() {
    toystore wait --at-most 30m 2>"$folder/waiting.log" || fail "the cluster does not settle" "$folder/waiting.log"
    settled="($EPOCHREALTIME - $admitted)"
}

# cpu_milliseconds NODE…: prints the processor time that the nodes have used.
cpu_milliseconds() {
    local index
    for index in "$@"; do cat "/proc/${pids[index]}/stat"; done |
        awk -v ticks="$(getconf CLK_TCK)" '{ sum += $14 + $15 } END { printf "%.0f\n", sum * 1000 / ticks }'
}

# received_bytes NODE…: prints the bytes that have arrived on the nodes' open TCP connections, as the kernel counts.
received_bytes() {
    local index
    for index in "$@"; do ss -tinpO | grep "pid=${pids[index]},"; done | grep -o 'bytes_received:[0-9]*' |
        awk -F : '{ sum += $2 } END { printf "%.0f\n", sum }'
}
