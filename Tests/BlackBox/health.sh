#!/usr/bin/env bash
# runs: release
# The checks of health fail at a node without a quorum, and at two nodes that have removed each other.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
require_packages curl redis-tools || exit 1

at() { "$toystore" "${@:2}" --node "127.0.0.1:${ports[$1]}"; }
answers() { [[ $(curl -s -m 10 -o /dev/null -w '%{http_code}' "$(url 1)/$2") == "$1" ]]; }
has_state() { redis-cli -p $((ports[1] + 2)) cluster info | grep -q "^cluster_state:$1"; }
# complains NODE KIND PATTERN: checks that the command line and the metric report a problem.
complains() {
    ! at "$1" status --check >/dev/null 2>"$folder/complaint" && cat "$folder/complaint" &&
        grep -q "$3" "$folder/complaint" &&
        curl -s -m 10 "$(url "$1" /metrics)" | grep -x "toystore_health_problem{kind=\"$2\"} 1"
}

start_cluster 2 1
eventually at 1 status --check
{ answers 200 'readyz?quorum=true' && has_state ok; } || fail "a healthy node fails a check"

kill_now "${pids[2]}"
eventually complains 1 quorum 'n2 cannot be reached: start or remove it'
answers 200 readyz || fail "a node without a quorum is not ready"
{ answers 503 'readyz?quorum=true' && has_state fail; } || fail "a node without a quorum passes a check"

# Each removes the other while that is down, and neither has a seed.
at 1 remove n2 --force fewer-copies >"$folder/out" 2>&1 || fail "n2 cannot be removed" "$folder/out"
eventually at 1 status --check
kill_now "${pids[1]}"
restart 2
says n2 '^ready ' 60
eventually at 2 remove n1 --force fewer-copies
restart 1
says n1 '^ready ' 60
eventually complains 1 split 'the cluster is split: the removed member n2 '
eventually complains 2 split 'the cluster is split: the removed member n1 '
kill_now "${pids[2]}"
eventually at 1 status --check
echo "the checks fail without a quorum, and while the cluster is split"
