# Functions for the black-box scripts. Sourced, not run.
#
# A script starts nodes in a temporary folder, on free ports. However the script ends, every process that it has started
# is killed, and the folder is removed. PROGRAMS can name a folder with other programs than the debug build, which
# lacks TLS.
set -uo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd) || exit 1
source "$root/tools/lib/cluster.sh"
source "$root/tools/lib/install.sh"

node_program=${PROGRAMS:-$root/${built[debug]}}/toystore-node
if [[ ! -x $node_program ]]; then
    echo "there is no $node_program: build it first (swift build --product toystore-node)" >&2
    exit 1
fi
folder=$(mktemp -d)
started=()

clean_up() {
    ((${#started[@]})) && kill_now "${started[@]}"
    chmod -R u+w "$folder" 2>/dev/null
    rm -rf "$folder"
}
trap clean_up EXIT
trap 'exit 130' INT TERM

# fail SENTENCE [LOG]: ends the script.
fail() {
    echo "FAILED: $1" >&2
    [[ -n ${2-} && -f $2 ]] && tail -n 15 "$2" | sed 's/^/    /' >&2
    exit 1
}

# Ports that two concurrent scripts are unlikely to share, below those that the system assigns. A node takes up to five
# in a row, so the base ports end with 0 or 5.
next_port=$((12000 + (BASHPID % 1500) * 10 + (RANDOM % 2) * 5))
# tools/test gives each lane of scripts a range of their own.
[[ -n ${FIRST_PORT-} ]] && next_port=$((FIRST_PORT + (BASHPID % 100) * 10 + (RANDOM % 2) * 5))
new_port() {
    port=$(free_port "$next_port") || fail "no port is free"
    next_port=$((port + 10))
}

# start NAME ARGUMENT…: starts a node with these arguments; its pid is in `pid`, its output in $folder/NAME.log.
# If `with_atomic_port` is set, the node has the atomic Redis port at its base port + 3.
# `with_sentinel_port` adds the Sentinel port at + 4.
start() {
    local name=$1
    shift
    [[ -n ${with_atomic_port-} && " $* " =~ \ --port\ ([0-9]+) ]] && set -- "$@" --redis-atomic-port $((BASH_REMATCH[1] + 3))
    [[ -n ${with_sentinel_port-} && " $* " =~ \ --port\ ([0-9]+) ]] && set -- "$@" --redis-sentinel-port $((BASH_REMATCH[1] + 4))
    # Emptied first, so that the log of an earlier run is not taken for that of this one.
    : >"$folder/$name.log"
    "$node_program" --name "$name" "$@" >>"$folder/$name.log" 2>&1 </dev/null &
    pid=$!
    started+=("$pid")
}

# The options of start_cluster. Each node has two shards, also on a small machine.
cluster_options=(--event-loops 2)

# start_cluster COUNT KEYS: starts the nodes n1, n2, … of one cluster, waits until the data has settled, and writes the
# keys 0, 1, …. The ports are in `ports` and the pids in `pids`, both from index 1 on; `$toystore` is the command line.
start_cluster() {
    local index key seed=()
    command -v curl >/dev/null || require_packages curl || exit 1
    toystore=$(dirname "$node_program")/toystore
    [[ -x $toystore ]] || fail "there is no $toystore: build it first (swift build --product toystore)"
    for ((index = 1; index <= $1; index++)); do
        new_port
        ports[index]=$port
        start "n$index" --port "$port" --data-dir "$folder/n$index" --partitions 64 "${cluster_options[@]}" ${seed[@]+"${seed[@]}"}
        says "n$index" '^ready ' 60
        pids[index]=$pid
        seed=(--seed "127.0.0.1:${ports[1]}")
    done
    export TOYSTORE_NODE=127.0.0.1:${ports[1]}
    settle
    for ((key = 0; key < $2; key++)); do
        curl -sf -m 5 -X PUT --data "value $key" "http://127.0.0.1:$((ports[1] + 1))/v1/kv/$key" ||
            fail "key $key cannot be written" "$folder/n1.log"
    done
}

# url INDEX [PATH]: prints the address of a path at the HTTP port of the node with this index in `ports`.
url() { echo "http://127.0.0.1:$((ports[$1] + 1))${2-}"; }

# stop_node INDEX: ends a node of the cluster with SIGTERM, and waits until it has ended.
stop_node() { kill "${pids[$1]}" && ends "${pids[$1]}" 20; }

# restart INDEX [ARGUMENT…]: starts a node of the cluster again, with its port and its data. Does not wait for it.
restart() {
    start "n$1" --port "${ports[$1]}" --data-dir "$folder/n$1" "${@:2}"
    pids[$1]=$pid
}

# settle: waits until every member has its data.
settle() {
    "$toystore" wait --at-most 60s 2>"$folder/waiting.log" || fail "the members do not get their data" "$folder/waiting.log"
}

# eventually COMMAND…: repeats a command until it succeeds; its output is in $folder/out.
eventually() {
    local deadline=$((SECONDS + 60))
    until "$@" >"$folder/out" 2>&1; do
        ((SECONDS <= deadline)) || fail "this does not succeed: $*" "$folder/out"
        sleep 0.2
    done
}

# says NAME PATTERN SECONDS: waits until the node's log matches.
says() {
    local deadline=$((SECONDS + $3))
    until grep -qE "$2" "$folder/$1.log"; do
        ((SECONDS <= deadline)) || fail "$1 has not logged \"$2\" after $3 s" "$folder/$1.log"
        sleep 0.05
    done
}

# ends PID SECONDS: waits until a process has ended; its exit code is in `status`.
ends() {
    local deadline=$((SECONDS + $2))
    while kill -0 "$1" 2>/dev/null; do
        ((SECONDS <= deadline)) || fail "process $1 has not ended after $2 s"
        sleep 0.05
    done
    status=0
    wait "$1" || status=$?
}

# kill_now PID…: kills processes with -9, and waits until they have ended.
kill_now() {
    local each
    {
        kill -KILL "$@"
        for each in "$@"; do
            wait "$each"
            # libfaketime removes its files only when the process exits by itself.
            rm -f "/dev/shm/faketime_shm_$each" "/dev/shm/sem.faketime_sem_$each"
        done
    } 2>/dev/null
}

# resp PORT COMMAND…: sends inline commands to a Redis port, and prints the lines of the replies that are not lengths.
resp() {
    local socket
    exec {socket}<>"/dev/tcp/127.0.0.1/$1" || return
    printf '%s\r\n' "${@:2}" QUIT >&"$socket"
    tr -d '\r' <&"$socket" | sed '$d' | grep -vE '^[$*][0-9]' | paste -sd ' '
    exec {socket}>&-
}

# spoil INDEX: changes a byte of each marked value in the log of a node.
spoil() {
    local file offset
    grep -Hoba MARKED "n$1"/store/segment-*.log >marks || fail "n$1 has no marked value"
    while IFS=: read -r file offset _; do
        printf m | dd of="$file" bs=1 seek="$offset" conv=notrunc status=none
    done <marks
}
