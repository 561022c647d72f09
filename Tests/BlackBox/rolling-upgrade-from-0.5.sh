#!/usr/bin/env bash
# runs: release
# Three nodes of release 0.5 are upgraded one after another, while clients use tables and queues at all of them. boto3
# repeats some answered calls at other nodes, as if their replies were lost. Each call counts once, transfers keep their
# sum, a global index equals its table, and no job is lost or repeated. The mixed cluster restores a backup of 0.5.
# At each stage, every running node also writes and reads an indexed table with deep trees, and adds to a hot counter.
# shellcheck source=Tests/BlackBox/lib/tables.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/tables.sh"
version=0.5
# shellcheck source=Tests/BlackBox/lib/earlier.sh
source "$root/Tests/BlackBox/lib/earlier.sh"
require_aws_clients
require_python_package "$venv" redis 'redis>=5' || exit 1

export TOYSTORE_TIMEOUT=30s
with_atomic_port=1
node_program=$old/toystore-node start_cluster 3 0
use_tables "${ports[1]}"
copies=("$venv/bin/python" "$root/Tests/BlackBox/tables/copies.py")
succeeds "${copies[@]}" fill
succeeds "$old/toystore" backup backup
trees=("$venv/bin/python" "$root/Tests/BlackBox/rolling-upgrade/trees.py")
succeeds "${trees[@]}" "$(url 1)"
echo 0 >progress
: >queues.log
CLIENTS=4 LOST_REPLIES=0.3 "$venv/bin/python" "$root/Tests/BlackBox/tables/faults.py" "$(url 1)" "$(url 2)" "$(url 3)" \
    >tables.log 2>&1 &
declare -A loads=([tables]=$!)
"$venv/bin/python" "$root/Tests/BlackBox/rolling-upgrade/queues.py" $((ports[1] + 3)) $((ports[2] + 3)) \
    $((ports[3] + 3)) >queues.log 2>&1 &
loads[queues]=$!
started+=("${loads[@]}")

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

restores_in_place() {
    succeeds "${copies[@]}" show orders
    mv out original
    "$new/toystore" restore backup --table orders --replace >out 2>&1 &&
        fail "a mixed cluster has replaced a table" out
    grep -q 'delete the table' out || fail "the refusal names no remedy" out
    succeeds "${copies[@]}" delete orders
    prints 'orders was restored' "$new/toystore" restore backup --table orders
    succeeds "${copies[@]}" show orders
    cmp original out || fail "the restored table differs"
}

enable_stream() {
    dynamodb update-table --table-name orders --stream-specification StreamEnabled=true,StreamViewType=NEW_IMAGE
}

advances "before the upgrade"
for index in 1 2 3; do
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
    ((index != 1)) || restores_in_place
    ((index != 2)) || prints '"oneInstant" : false' "$new/toystore" backup mixed --json
    ((index != 2)) || prints 'n3 runs a release' enable_stream
    ((index != 2)) || refused 3 'n3 runs a release' "$new/toystore" streams
    ((index != 2)) || refused 3 'n3 runs a release' "$new/toystore" repair --lost
done

touch finish
for name in "${!loads[@]}"; do
    ends "${loads[$name]}" 300
    ((status == 0)) || fail "the clients of $name have seen a wrong result" "$name.log"
done
# The earlier release restores a table that was read from a snapshot, without its stream.
succeeds enable_stream
prints '"oneInstant" : true' "$new/toystore" backup later --json
succeeds "${copies[@]}" delete orders
prints 'orders was restored' "$old/toystore" restore later --table orders
succeeds "${copies[@]}" show orders
cmp original out || fail "the table that $release has restored differs"
cat tables.log
echo "a rolling upgrade from $release: $(tail -n 1 queues.log)"
