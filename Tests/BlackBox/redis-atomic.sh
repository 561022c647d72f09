#!/usr/bin/env bash
# runs: release
# Atomic Redis commands on four nodes: no increment is lost, and a lock has one winner.
# Without a majority of a key's owners they are refused, while plain writes go on, except at a node that is strict.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
venv=$root/.build/venv-redis
require_packages redis-tools python3-venv && require_python_package "$venv" redis 'redis>=5' || exit 1

# check SCRIPT ARGUMENT…: runs a client, and passes the Redis ports of all nodes after the arguments.
check() {
    "$venv/bin/python" "$root/Tests/BlackBox/redis-clients/$1" "${@:2}" "${redis_ports[@]}" ||
        fail "$* has failed" "$folder/n1.log"
}
# has_down NODE COUNT
has_down() { [[ $(redis-cli -p $((ports[$1] + 2)) cluster nodes | grep -c disconnected) == "$2" ]]; }

start_cluster 4 0
redis_ports=()
for port in "${ports[@]}"; do redis_ports+=($((port + 2))); done
check atomic.py races

stop_node 2
restart 2 --redis-strict on
says n2 '^ready ' 60
settle
check atomic.py before_the_loss
kill_now "${pids[3]}" "${pids[4]}"
eventually has_down 1 2
eventually has_down 2 2
check atomic.py after_the_loss
echo "counters and locks work, and fail honestly without a majority"
