#!/usr/bin/env bash
# runs: ci
# Two machines, each a network namespace. A node serves the other machine only if it has a secret, or somebody has
# declared its cluster insecure. A node joins by --seed alone. A secret closes a node that has run without one.
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"

unshare --net sleep infinity &
holder=$!
started+=("$holder")
until [[ $(readlink "/proc/$holder/ns/net") != "$(readlink /proc/self/ns/net)" ]]; do sleep 0.05; done
far=(nsenter --target "$holder" --net)
{
    ip link add cable up type veth peer name cable netns "$holder" && ip address add 10.77.0.1/24 dev cable &&
        "${far[@]}" sh -c 'ip address add 10.77.0.2/24 dev cable && ip link set cable up && ip link set lo up'
} || fail "the second machine cannot be made"

# start_near OPTION…, start_far OPTION…: start the node of a machine. Its process is in `near_pid` or `far_pid`.
start_near() { start near --data-dir near "$@" && near_pid=$pid; }
start_far() {
    : >far.log
    "${far[@]}" "$node_program" "$@" >>far.log 2>&1 </dev/null &
    far_pid=$!
    started+=("$far_pid")
}
end() { kill "$@" && for process; do ends "$process" 30; done; }
near_node=(timeout 60 "$node_program" --data-dir near)
far_node=("${far[@]}" timeout 60 "$node_program")
asks='--secret-file.*--insecure'

# -- Nobody has asked for it --

refused 2 "$asks" "${near_node[@]}" --host 10.77.0.1
refused 2 "$asks" "${near_node[@]}" --host 0.0.0.0 --advertise 127.0.0.1
refused 2 "$asks" "${near_node[@]}" --host ::1234
echo '10.77.0.1 near.test' >hosts
mount --bind hosts /etc/hosts || fail "names cannot be changed here"
refused 1 "$asks" "${near_node[@]}" --host near.test
refused 2 'TOYSTORE_SECRET_FILE.*is empty' env TOYSTORE_SECRET_FILE= "${near_node[@]}"
: >empty
refused 2 empty "${near_node[@]}" --secret-file empty
succeeds "$toystore" secret secret
refused 2 --keep-plaintext "${near_node[@]}" --secret-file secret --insecure
refused 1 "$asks" "${far_node[@]}" --seed 10.77.0.1 --expect 2
echo "a node without a secret does not listen for other machines"

# -- A secret closes a node that has run without one --

start_near
says near '^ready ' 60
succeeds "$toystore" put greeting hello
end "$near_pid"
start_near --host 10.77.0.1 --secret-file secret --keep-plaintext
says near '^ready ' 60
prints '^hello$' "${far[@]}" "$toystore" get greeting --node 10.77.0.1
refused 1 "no seed was started with --insecure" "${far_node[@]}" --seed 10.77.0.1
end "$near_pid"
start_near --host 10.77.0.1 --secret-file secret
says near '^ready ' 60
refused 6 'requires TLS' "${far[@]}" "$toystore" get greeting --node 10.77.0.1
prints '^TLS is required' admin security --node 10.77.0.1
start_far --seed 10.77.0.1 --secret-file secret
says far '^ready .*rpc=10.77.0.2:7400.*members=2' 60
prints '^hello$' admin get greeting --node 10.77.0.2
end "$near_pid" "$far_pid"
rm -r near toystore-data
echo "a secret closes a node at once, and a node with the secret joins without --host"

# -- An insecure cluster --

start_near --host 10.77.0.1 --insecure
says near '^ready ' 60
refused 2 "$asks" "${far_node[@]}" --seed 10.77.0.1 --host 10.77.0.2
# The data of another cluster is not opened by a seed.
start_far --data-dir own
says far '^ready ' 60
end "$far_pid"
refused 1 "$asks" "${far_node[@]}" --seed 10.77.0.1 --data-dir own

start_far --seed near.test
says far '^ready .*rpc=10.77.0.2:7400.*members=2' 60
succeeds "$toystore" put cart milk --w all --node 10.77.0.1
prints '^milk$' "$toystore" get cart --node 10.77.0.2
end "$near_pid" "$far_pid"
start_far --seed 10.77.0.1
says far 'continues in the cluster' 60
start_near --host 10.77.0.1 --insecure
says far '^ready ' 60
eventually "$toystore" get cart --r all --node 10.77.0.2
end "$far_pid"
refused 1 'is on another machine' "${far_node[@]}" --seed unknown.test --data-dir toystore-data/10.77.0.2-7400
end "$near_pid"
tar -xzf "$root/Tests/EarlierReleases/insecure-member.tar.gz" || exit 1
start_far --seed 10.77.0.1 --data-dir insecure-member
says far 'continues in the cluster' 60
kill_now "$far_pid"
echo "a node joins an insecure cluster by --seed alone, and restarts while its seed is down"

start_near --host 10.77.0.1 --secret-file secret
start_far --seed 10.77.0.1 --secret-file secret
for node in near far; do says "$node" '^ready ' 60; done
for host in 10.77.0.{1,2}; do refused 6 'requires TLS' "$toystore" get cart --node "$host"; done
eventually admin get cart --r all --node 10.77.0.2
end "$far_pid"
refused 1 "$asks" "${far_node[@]}" --seed 10.77.0.1
echo "a secret closes each of several members, and ends what its seed has allowed"
