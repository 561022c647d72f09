#!/usr/bin/env bash
# runs: release
# boto3 uses tables at each of five nodes, with its own retries, during kills, a network partition, a join and a leave.
# Transfers keep their sum, each successful call counts once and each failed one at most once, a global index equals its
# table, and no intent is left. Backups and exports have whole transfers, even if their node dies.
#
# COUNT is the least number of successes of each kind of call between two faults (50).
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
source Tests/BlackBox/lib/optimized.sh
# The namespace has no network from which to install the clients.
bash -c 'source Tests/BlackBox/lib/tables.sh && require_aws_clients' || exit 1
BASH_ARGV0=Tests/BlackBox/tables-faults.sh
source Tests/BlackBox/lib/namespace.sh
# shellcheck source=Tests/BlackBox/lib/tables.sh
source Tests/BlackBox/lib/tables.sh
require_aws_clients

# n4 and n5 are at 127.0.0.2, in another namespace behind the link `cable`.
unshare --net sleep infinity &
far=$!
started+=("$far")
eventually grep -q sleep "/proc/$far/comm"
succeeds sh -ec "echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet
    ip link add cable up type veth peer name cable netns $far
    ip route add 127.0.0.2 dev cable src 127.0.0.1 table local"
succeeds nsenter -t "$far" -n sh -ec 'echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet
    ip link set lo up; ip address flush dev lo; ip link set cable up; ip address add 127.0.0.2/24 dev cable scope global'
program=$node_program
far_node() { exec nsenter -t "$far" -n "$program" --host 127.0.0.2 "$@"; }

# run_nodes INDEX…: starts new nodes, or those that were killed, and waits until the cluster is healthy.
run_nodes() {
    local index node_program
    for index in "$@"; do
        [[ -n ${ports[index]-} ]] || { new_port && ports[index]=$port; }
        if ((index == 4 || index == 5)); then node_program=far_node; else node_program=$program; fi
        restart "$index" --partitions 64 --seed "$TOYSTORE_NODE" "${cluster_options[@]}"
    done
    for index in "$@"; do says "n$index" '^ready ' 60; done
    settle
    eventually "$toystore" status --check
}

# advances WHEN: waits for further successes of each kind of call.
advances() {
    local goal=$(($(<progress) + ${COUNT:-50})) began=$SECONDS
    until (($(<progress) >= goal)); do
        kill -0 "$load" 2>/dev/null || fail "the clients have failed $1" load.log
        ((SECONDS <= began + 180)) || fail "the clients do not advance $1" n1.log
        sleep 0.1
    done
    echo "the clients have advanced $1, in $((SECONDS - began)) s"
}

start_cluster 3 0
instants=("$venv/bin/python" "$root/Tests/BlackBox/tables/instants.py" "$toystore")
succeeds "${instants[@]}" "$(url 1)" "127.0.0.1:${ports[3]},127.0.0.1:${ports[1]}" "${pids[3]}"
run_nodes 3
run_nodes 4 5
far_ports=($((ports[4] + 1)) $((ports[5] + 1)))
echo 0 >progress
"$venv/bin/python" "$root/Tests/BlackBox/tables/faults.py" "$(url 1)" "$(url 2)" "$(url 3)" \
    "${far_ports[@]/#/http://127.0.0.2:}" >load.log 2>&1 &
load=$!
started+=("$load")
advances "before any fault"

for index in 1 4 2; do
    kill_now "${pids[index]}"
    advances "without n$index"
    run_nodes "$index"
    advances "after the return of n$index"
done

# Clients still reach both sides, each of which lacks a majority for some shards.
succeeds nft "table ip cut {
    set http { type inet_service; elements = { ${far_ports[0]}, ${far_ports[1]} }; }
    chain out { type filter hook output priority 0; tcp dport @http accept; oif cable drop; }
    chain in { type filter hook input priority 0; tcp sport @http accept; iif cable drop; }
}"
# This is longer than a request may take, and than the age at which other nodes end a transaction.
sleep 15
prints '2 unreachable' "$toystore" status
succeeds nft delete table ip cut
eventually "$toystore" status --check
advances "after the partition"

run_nodes 6
advances "after the join of n6"
kill_now "${pids[@]}"
run_nodes {1..6}
advances "after a kill of all nodes"
succeeds timeout 300 "$toystore" leave n3 --stop
ends "${pids[3]}" 60
advances "after n3 has left"

# No later write meets the intents that this coordinator leaves.
touch finish
kill_now "${pids[2]}"
ends "$load" 300
((status == 0)) || fail "the clients have failed" load.log
cat load.log
