# The clients of rolling-upgrade.sh, which use the nodes 1 to 3 in the background. Sourced after tables.sh, not run.
# shellcheck disable=SC2154
require_aws_clients
require_python_package "$venv" redis 'redis>=5' || exit 1
clients=$root/Tests/BlackBox/rolling-upgrade
declare -A loads=()

# begin_keys: starts a client that puts, deletes and gets plain keys.
begin_keys() {
    : >keys.log
    python3 "$clients/load.py" "${ports[@]}" >>keys.log 2>&1 &
    key_load=$!
    started+=("$key_load")
    serves 1 2 3
}

writes() { grep -cx "served by ${ports[$1]}" keys.log; }

# serves INDEX…: waits until each of these nodes has acknowledged some more writes of plain keys.
serves() {
    local index goals=() deadline=$((SECONDS + 300))
    for index in "$@"; do goals[index]=$(($(writes "$index") + 50)); done
    for index in "$@"; do
        until (($(writes "$index") >= goals[index])); do
            kill -0 "$key_load" 2>/dev/null || fail "the client of keys has seen a wrong result" keys.log
            ((SECONDS <= deadline)) || fail "n$index does not take writes" "n$index.log"
            sleep 0.5
        done
    done
}

end_keys() {
    kill -TERM "$key_load"
    ends "$key_load" 300
    ((status == 0)) || fail "the client of keys has seen a wrong result" keys.log
    tail -n 1 keys.log
}

# begin_groups: starts the clients of tables and queues. boto3 repeats some answered calls at other nodes, as if their
# replies were lost.
begin_groups() {
    succeeds "$venv/bin/python" "$clients/trees.py" "$(url 1)"
    echo 0 >progress
    : >queues.log
    CLIENTS=4 LOST_REPLIES=0.3 "$venv/bin/python" "$root/Tests/BlackBox/tables/faults.py" \
        "$(url 1)" "$(url 2)" "$(url 3)" >tables.log 2>&1 &
    loads[tables]=$!
    "$venv/bin/python" "$clients/queues.py" $((ports[1] + 3)) $((ports[2] + 3)) $((ports[3] + 3)) >queues.log 2>&1 &
    loads[queues]=$!
    started+=("${loads[@]}")
    advances "before the upgrade"
}

# advances WHEN: uses the deep trees, and waits for further jobs, and for further successes of each kind of call.
advances() {
    local index running=()
    for index in 1 2 3; do kill -0 "${pids[index]}" 2>/dev/null && running+=("$(url "$index")"); done
    "$venv/bin/python" "$clients/trees.py" "${running[@]}" >trees.log 2>&1 ||
        fail "the client of the deep trees has failed $1" trees.log
    local name calls=$(($(<progress) + 10)) jobs=$(($(wc -l <queues.log) + 20)) deadline=$((SECONDS + 300))
    until (($(<progress) >= calls && $(wc -l <queues.log) >= jobs)); do
        for name in "${!loads[@]}"; do
            kill -0 "${loads[$name]}" 2>/dev/null || fail "the clients of $name have failed $1" "$name.log"
        done
        ((SECONDS <= deadline)) || fail "the clients do not advance $1" n1.log
        sleep 0.5
    done
}

end_groups() {
    local name
    touch finish
    for name in "${!loads[@]}"; do
        ends "${loads[$name]}" 300
        ((status == 0)) || fail "the clients of $name have seen a wrong result" "$name.log"
    done
    cat tables.log
    tail -n 1 queues.log
}
