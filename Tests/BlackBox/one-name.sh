#!/usr/bin/env bash
# runs: release
# Four hosts, each a network namespace, have one name for all. The resolver of each gives its own address first. Nodes
# form a cluster by that name, and a later one joins it. They find each other at new addresses. With SEEKER, three
# programs that use GossipNetwork form a group instead.
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"

printf '10.77.0.%s all.test\n' 1 2 3 4 >"$folder/hosts"
echo 'multi on' >"$folder/host.conf"
for file in hosts host.conf; do mount --bind "$folder/$file" "/etc/$file" || fail "names cannot be changed here"; done
ip link add bridge0 type bridge && ip address add 10.77.0.254/24 dev bridge0 && ip link set bridge0 up || exit 1

# on INDEX COMMAND…: replaces this shell by a command on a host.
on() { exec nsenter --net="$folder/host$1" "${@:2}"; }
for index in 1 2 3 4; do
    {
        touch "$folder/host$index" && unshare --net="$folder/host$index" true &&
            ip link add "port$index" master bridge0 up type veth peer name eth0 netns "$folder/host$index" &&
            (on "$index" sh -c "ip address add 10.77.0.$index/24 dev eth0 && ip link set eth0 up && ip link set lo up")
    } || fail "a host cannot be made"
done
trap 'umount -l "$folder"/host[1-4]; clean_up' EXIT
for index in 1 2 3 4; do
    [[ $(on "$index" getent ahosts all.test) == "10.77.0.$index "* ]] || fail "the resolver has another order"
done

if [[ -n ${SEEKER-} ]]; then
    for index in 1 2 3; do
        on "$index" "$SEEKER" "10.77.0.$index" all.test:7946 >"$folder/seeker$index.log" 2>&1 &
        started+=("$!")
    done
    for index in 1 2 3; do
        ends "${started[index - 1]}" 90
        ((status == 0)) || fail "a member has not found the others" "$folder/seeker$index.log"
    done
    echo "members of a group find each other by one name"
    exit
fi

# start_node INDEX OPTION…
start_node() {
    : >"$folder/n$1.log"
    on "$1" "$node_program" --name "n$1" --insecure --seed all.test --data-dir "$folder/n$1" \
        "${@:2}" >>"$folder/n$1.log" 2>&1 </dev/null &
    started+=("$!")
}
for index in 1 2 3; do start_node "$index" --host "10.77.0.$index" --expect 3; done
for index in 1 2 3; do says "n$index" '^ready ' 60; done
start_node 4
says n4 '^ready .*rpc=10.77.0.4:' 60
eventually bash -c "'${node_program%-node}' status --node 10.77.0.1 | grep -w n4"
echo "nodes form a cluster by one name, and another joins it, at the address by which it reaches them"

# The name has only the addresses of the nodes that run, so the first one's seed is itself.
kill_now "${started[@]}"
: >"$folder/hosts"
for index in 1 2 3 4; do
    (on "$index" sh -c "ip address flush dev eth0 && ip address add 10.77.0.1$index/24 dev eth0") || exit 1
    echo "10.77.0.1$index all.test" >>"$folder/hosts"
    start_node "$index" --host "10.77.0.1$index"
    says "n$index" 'the store is open' 60
done
eventually "${node_program%-node}" status --check --node 10.77.0.11
echo "the members find each other at new addresses"
