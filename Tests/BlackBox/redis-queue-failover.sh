#!/usr/bin/env bash
# runs: release
# Clients of one node's atomic Redis port see only pauses while each other node is killed and a new one joins: no job is
# lost or repeated, and transfers add up. Without a majority they get errors, and the data survives a kill of all nodes.
#
# COUNT is the least number of jobs (10,000). The load goes on for as long as the faults take.
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
source Tests/BlackBox/lib/optimized.sh
# shellcheck source=Tests/BlackBox/lib/redis.sh
source Tests/BlackBox/lib/redis.sh
require_packages python3-venv && require_python_package "$venv" redis 'redis>=5' || exit 1
count=${COUNT:-10000}
share=$((count / 10))

with_atomic_port=1
start_cluster 4 0
eventually "$toystore" status --check
client=("$venv/bin/python" Tests/BlackBox/redis-queues/failover.py $((ports[1] + 3)) "$folder")
echo 0 >"$folder/progress"
"${client[@]}" load "$count" >"$folder/load.log" 2>&1 &
load=$!
started+=("$load")

# advances JOBS WHEN: waits until the slowest database has done its part of so many further jobs.
advances() {
    local goal=$(($(<"$folder/progress") + $1)) deadline=$((SECONDS + 180))
    until (($(<"$folder/progress") > goal)); do
        kill -0 "$load" 2>/dev/null || fail "the clients have failed $2" "$folder/load.log"
        ((SECONDS <= deadline)) || fail "the jobs do not advance $2" "$folder/n1.log"
        sleep 0.05
    done
}

restarts_with_all_data() {
    for index in {1..5}; do restart "$index" "${cluster_options[@]}"; done
    for index in {1..5}; do says "n$index" '^ready ' 60; done
    eventually "$toystore" status --check
    passes "${client[@]}" verify
}

advances "$share" "before any fault"
for index in 2 3 4; do
    # At full speed, the node dies with commands in flight.
    touch "$folder/hurry"
    advances 50 "before the kill of n$index"
    kill_now "${pids[index]}"
    rm "$folder/hurry"
    advances "$share" "after the kill of n$index"
    restart "$index" "${cluster_options[@]}"
    says "n$index" '^ready ' 60
    eventually "$toystore" status --check
    advances "$share" "after the return of n$index"
done

new_port
ports[5]=$port
restart 5 --partitions 64 --seed "$TOYSTORE_NODE" "${cluster_options[@]}"
says n5 '^ready ' 60
TOYSTORE_NODE=127.0.0.1:$port settle
eventually "$toystore" status --check
advances "$share" "after the join of n5"

touch "$folder/finish"
ends "$load" 300
((status == 0)) || fail "the clients have failed" "$folder/load.log"
cat "$folder/load.log"

kill_now "${pids[@]}"
restarts_with_all_data

kill_now "${pids[@]:2}"
passes "${client[@]}" refused
kill_now "${pids[1]}"
restarts_with_all_data
echo "no job and no transfer is lost or repeated, also after a kill of all nodes"
