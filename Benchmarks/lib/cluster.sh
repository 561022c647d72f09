# The cluster of the benchmark scripts. Nodes are given by number. Sourced, not run.
export LC_ALL=C
root=$(cd "$(dirname "$0")/../.." && pwd)
if [[ -z ${PROGRAMS-} ]]; then
    source "$root/tools/lib/builds.sh"
    (cd "$root" && build_programs secure toystore-node toystore toystore-bench "${further_programs[@]}") >&2 || exit
    PROGRAMS=$root/${built[secure]}
fi
source "$root/Tests/BlackBox/lib/nodes.sh"
for tool in curl jq ss taskset chrt; do
    command -v "$tool" >/dev/null || fail "$tool is missing: install it"
done
for index in {1..10}; do
    new_port
    ports[index]=$port
done
load=("$PROGRAMS/toystore-bench" load --json --prefix toybench)
seeds=()
for index in 1 2 3; do
    load+=(--target "127.0.0.1:${ports[index]}")
    seeds+=(--seed "127.0.0.1:${ports[index]}")
done

# With APART, the last core is kept for a joining node or a backup, as if that had a machine of its own.
all_cores=$(nproc)
use_cores() { [[ -z ${APART-} ]] || taskset -pc "$1" "$BASHPID" >/dev/null || fail "APART needs two cores and taskset"; }
use_cores "0-$((all_cores - 2))"

# apart COMMAND…: runs a command, and what it starts, on that core.
apart() {
    local status=0
    use_cores "$((all_cores - 1))"
    "$@" || status=$?
    use_cores "0-$((all_cores - 2))"
    return "$status"
}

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
    read -rt "$1" -u "$silence" || true
}
# A pipe that nobody writes to. Waiting for it takes less processor time than to start `sleep`.
exec {silence}<> <(:)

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
    await_three
}

await_three() {
    local index
    for index in 1 2 3; do
        until grep -q '^ready ' "$folder/n$index.log"; do keep_waiting 0.05; done
    done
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

# Makes room for a new cluster, which gets half an hour of its own.
remove_cluster() {
    stop_nodes
    rm -rf "${folder:?}/nodes"
    SECONDS=0
}

# Kills n3, and waits until n1 has noticed that.
kill_third() {
    kill_now "${pids[3]}"
    unset 'pids[3]'
    await 'any(.members[]; .reachable | not)'
}

# for_keys PREFIX COUNT FIELDS: sends a batch operation with these fields for each of the keys PREFIX-0, PREFIX-1, …,
# through n1 and n2.
for_keys() {
    local lane count
    count=$(for lane in {0..5}; do send_batches "$lane" "$@" & done | jq -s add)
    ((count == $2)) || fail "$count of $2 operations have succeeded"
}

# send_batches LANE PREFIX COUNT FIELDS: sends a sixth of the batches, and prints how many operations of each succeed.
send_batches() {
    local first url=http://127.0.0.1:$((ports[$1 % 2 + 1] + 1))/v1/kv:batch
    for ((first = $1 * 1000; first < $3; first += 6000)); do
        echo "[$(seq -s , -f "{\"key\":\"$2-%.0f\",$4}" "$first" $((first + 999 < $3 ? first + 999 : $3 - 1)))]" |
            curl -s -H 'Content-Type: application/json' -d @- "$url" | grep -o '"status":20[04]' | wc -l
    done
}

# under_load COMMAND…: sets `p50` and `p99` to these percentiles of puts in an open loop while the command runs, in ms,
# and `stolen` to the percentage of the processors' time that the host of a virtual machine has taken meanwhile. The
# caller sets `puts`, the command of the load generator, and `rate`.
under_load() {
    local core spinners=() before earlier=("${started[@]}")
    # A virtual core that halts has to wait for its host when it wakes up, which would dominate the latency. These loops
    # prevent that, and run only when nothing else can.
    for ((core = 0; core < all_cores; core++)); do
        taskset -c "$core" chrt --idle 0 bash -c 'while ((SECONDS < 1800)); do :; done' &
        spinners+=($!)
    done
    "${puts[@]}" --rate "$rate" --seed "$RANDOM" --warmup 3s --duration 3600s >"$folder/load.json" &
    local generator=$!
    started+=("$generator" "${spinners[@]}")
    # The warm-up begins only when the generator has connected.
    sleep 3.3
    before=$(processor_ticks)
    "$@"
    stolen=$(awk '{ print 100 * ($3 - $1) / ($4 - $2) }' <<<"$before $(processor_ticks)")
    kill -INT "$generator"
    kill "${spinners[@]}"
    wait "$generator" "${spinners[@]}"
    started=("${earlier[@]}")
    p50=$(jq '.operations[0].latency.p50 / 1000' "$folder/load.json")
    p99=$(jq '.operations[0].latency.p99 / 1000' "$folder/load.json")
    jq -r '.operations[0].failures | to_entries[] | "\(.value) puts have failed: \(.key)"' "$folder/load.json" >&2
}

# Prints the stolen and the total time of the processors.
processor_ticks() { awk '$1 == "cpu" { print $9, $2 + $3 + $4 + $5 + $6 + $7 + $8 + $9 }' /proc/stat; }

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

# row OBJECT: evaluates an object of jq, and prints it as a row of the table.
row() {
    jq -cn "$1" >>"$folder/rows" || fail "a figure is missing: $1"
    ((run == 1)) && print_cells run $(jq -r 'keys_unsorted[]' "$folder/rows")
    print_cells "$run" $(jq -s 'last[] * 1000 | round / 1000' "$folder/rows")
}

print_cells() {
    printf '%-6s' "$1"
    printf ' %16s' "${@:2}"
    echo
}

# summarize NAME [FILTER]: prints a row with the median of each column, or what a jq filter makes of the sorted column.
summarize() {
    local filter=${2:-(.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2}
    print_cells "$1" $(jq -s "map([.[]]) | transpose[] | sort | ($filter) * 1000 | round / 1000" "$folder/rows")
}
