# A rolling upgrade from the release `$version`, while clients use tables and queues at all nodes. Sourced, not run.
# shellcheck source=Tests/BlackBox/lib/archive.sh
source "$(dirname "${BASH_SOURCE[0]}")/archive.sh"
# shellcheck source=Tests/BlackBox/lib/earlier.sh
source "$root/Tests/BlackBox/lib/earlier.sh"
require_aws_clients
require_python_package "$venv" redis 'redis>=5' || exit 1
# Release 0.5 has only the default.
unset TOYSTORE_TABLE_SHARDS
with_atomic_port=1
copies=("$venv/bin/python" "$root/Tests/BlackBox/tables/copies.py")
declare -A loads=()

start_earlier_cluster() {
    node_program=$old/toystore-node start_cluster 3 0
    use_tables "${ports[1]}"
    succeeds "${copies[@]}" fill
}

begin_loads() {
    trees=("$venv/bin/python" "$root/Tests/BlackBox/rolling-upgrade/trees.py")
    succeeds "${trees[@]}" "$(url 1)"
    echo 0 >progress
    : >queues.log
    CLIENTS=4 LOST_REPLIES=0.3 "$venv/bin/python" "$root/Tests/BlackBox/tables/faults.py" "$(url 1)" "$(url 2)" "$(url 3)" \
        >tables.log 2>&1 &
    loads[tables]=$!
    "$venv/bin/python" "$root/Tests/BlackBox/rolling-upgrade/queues.py" $((ports[1] + 3)) $((ports[2] + 3)) \
        $((ports[3] + 3)) >queues.log 2>&1 &
    loads[queues]=$!
    started+=("${loads[@]}")
    advances "before the upgrade"
}

# advances WHEN: uses the deep trees, and waits for further jobs, and for further successes of each kind of call.
advances() {
    local index running=()
    for index in 1 2 3; do kill -0 "${pids[index]}" 2>/dev/null && running+=("$(url "$index")"); done
    "${trees[@]}" "${running[@]}" >trees.log 2>&1 || fail "the client of the deep trees has failed $1" trees.log
    local name calls=$(($(<progress) + 10)) jobs=$(($(wc -l <queues.log) + 20)) deadline=$((SECONDS + 300))
    until (($(<progress) >= calls && $(wc -l <queues.log) >= jobs)); do
        for name in "${!loads[@]}"; do
            kill -0 "${loads[$name]}" 2>/dev/null || fail "the clients of $name have failed $1" "$name.log"
        done
        ((SECONDS <= deadline)) || fail "the clients do not advance $1" n1.log
        sleep 0.5
    done
}

# upgrade INDEX: restarts a node with this release, and has the command lines of both look at the cluster.
upgrade() {
    local index=$1 programs
    stop_node "$index"
    ((status == 0)) || fail "n$index has ended with $status" "n$index.log"
    advances "without n$index"
    restart "$index" "${cluster_options[@]}"
    says "n$index" '^ready ' 60
    settle
    advances "after the upgrade of n$index"
    for programs in "$old" "$new"; do
        prints '^accounts +id .* balance$' "$programs/toystore" tables
        eventually "$programs/toystore" status --check
    done
    (($(grep -c " $version\.0" out) == 3 - index)) || fail "the status has wrong releases" out
}

end_loads() {
    local name
    touch finish
    for name in "${!loads[@]}"; do
        ends "${loads[$name]}" 300
        ((status == 0)) || fail "the clients of $name have seen a wrong result" "$name.log"
    done
    cat tables.log
}
