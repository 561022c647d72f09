#!/usr/bin/env bash
# runs: release
# Neither a start nor a command changes the shape of two sites unless an operator accepts that, and the check fails
# while a site cannot outlast one member.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
toystore=${node_program%-node}
cd "$folder" || exit 1

# refuses PATTERN ARGUMENT…: the command exits with an error, and says this.
refuses() {
    "$toystore" "${@:2}" >out 2>&1 && fail "this succeeds: ${*:2}" out
    grep -qE -- "$1" out || fail "this does not say \"$1\": ${*:2}" out
}
succeeds() { "$toystore" "$@" >out 2>&1 || fail "this fails: $*" out; }

# start_in INDEX ZONE [OPTION…]: starts a node, or starts it again. Does not wait for it.
start_in() {
    local seed=()
    [[ ${ports[$1]-} ]] || { new_port && ports[$1]=$port; }
    (($1 > 1)) && seed=(--seed "127.0.0.1:${ports[1]}")
    start "n$1" --port "${ports[$1]}" --data-dir "n$1" --partitions 16 --event-loops 1 --replicas 6 --zone "$2" \
        --read local --write local "${seed[@]}" "${@:3}"
    pids[$1]=$pid
}
# joins INDEX ZONE [OPTION…]
joins() { start_in "$@" && says "n$1" '^ready ' 60; }

ports=() pids=()
for index in 1 2 3; do joins "$index" east; done
for index in 4 5 6; do joins "$index" west; done
export TOYSTORE_NODE=127.0.0.1:${ports[1]}
eventually "$toystore" status --can-stop

misspelt_zone() {
    start_in 7 East
    says n7 'does not join, because its zone "East" is none of' 20
    stop_node 7
    start_in 7 East --join manual
    eventually "$toystore" plan --admit n7
    refuses 'the sites east and west would have only 2 owners' plan --admit n7 --commit
    succeeds plan --admit n7 --commit --force smaller-site --wait
    refuses 'move n7 to a site with toystore zone' status --check
    succeeds zone n7 east --force fewer-zones --wait
    eventually "$toystore" status --check
    echo "a node with a misspelt zone waits for an operator"
}

other_zone() {
    stop_node 6
    start_in 6 east
    says n6 'start it with --zone west; to move it, run toystore zone n6' 20
    ends "$pid" 20
    ((status != 0)) || fail "a refused start ends with 0" n6.log
    start_in 8 east --replace n6
    says n8 'the site west would have only 2 owners' 40
    ends "$pid" 20
    joins 6 west
    eventually "$toystore" status --can-stop
    echo "neither a restart nor a replacement moves a member to another zone"
}

smaller_site() {
    joins 9 east
    settle
    refuses '--force smaller-site' leave n6
    succeeds leave n6 --force smaller-site --wait
    eventually "$toystore" status --can-stop --ignore site
    refuses 'in the site west, where some keys have only 2 owners: add 1 member to west' status --can-stop
    echo "a site shrinks only by force, and then no member can be stopped"
}

for step in ${1:-misspelt_zone other_zone smaller_site}; do "$step"; done
