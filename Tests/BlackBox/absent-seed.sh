#!/usr/bin/env bash
# runs: release
# A node whose seed does not answer waits, and logs that. It ends on SIGTERM, and joins once the seed is there. The same
# holds if the name of the seed, or the name that the node advertises, does not resolve yet, as in Kubernetes.
# A node with a loopback address does not wait for a seed on another machine.
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"

new_port
seed=$port
new_port
waiting=$port

# stops NAME: ends a waiting node, which must not be ready, with SIGTERM.
stops() {
    ! grep -q '^ready ' "$folder/$1.log" || fail "it is ready without its cluster" "$folder/$1.log"
    kill -TERM "$pid"
    ends "$pid" 10
    ((status == 0)) || fail "the waiting node ended with $status on SIGTERM" "$folder/$1.log"
}

start waiting --port "$waiting" --data-dir "$folder/waiting" --seed "127.0.0.1:$seed"
says waiting "$seed.*waiting for a seed|waiting for a seed.*$seed" 20
stops waiting
echo "waits with a message, and ends on SIGTERM"

start waiting --port "$waiting" --data-dir "$folder/waiting" --seed "127.0.0.1:$seed"
says waiting "waiting for a seed" 20
start seed --port "$seed" --data-dir "$folder/seed"
says seed '^ready ' 30
says waiting '^ready .*members=2' 30
echo "joins once the seed is there"

# names NAME…: writes /etc/hosts, in which only these names resolve.
names() { printf '127.0.0.1 %s\n' localhost "$@" >"$folder/hosts"; }
names
mount --bind "$folder/hosts" /etc/hosts || fail "names cannot be changed here"
new_port
arguments=(--advertise late.test --port "$port" --data-dir "$folder/late" --seed "seed.test:$seed")
start late "${arguments[@]}"
says late 'waiting for this node.s own name: "late.test"' 20
stops late
start late "${arguments[@]}"
says late 'waiting for this node.s own name: "late.test"' 20
names late.test
says late 'waiting for a seed: .*seed.test.* cannot resolve' 20
names late.test seed.test
says late '^ready .*members=3' 30
echo "joins once its own name and that of the seed resolve"

# is_refused FLAG: waits until the node has ended, and names this flag.
is_refused() {
    ends "$pid" 20
    ((status == 1)) && grep -q "is on another machine.*set $1 " "$folder/far.log" ||
        fail "a node with a loopback $1 ended with $status" "$folder/far.log"
}
new_port
arguments=(--port "$port" --data-dir "$folder/far")
start far "${arguments[@]}" --seed "127.0.0.1:$seed" --seed 192.0.2.1
is_refused --host
start far "${arguments[@]}" --host 0.0.0.0 --insecure --advertise localhost --seed '[2001:db8::1]'
is_refused --advertise
start far "${arguments[@]}" --seed far.test
says far 'waiting for a seed' 20
echo '192.0.2.1 far.test' >>"$folder/hosts"
is_refused --host
ip address add 192.0.2.1/32 dev lo || fail "addresses cannot be added here"
start far "${arguments[@]}" --seed far.test
says far 'waiting for a seed: .*connection refused' 20
stops far
echo "a node with a loopback address accepts only seeds on its own machine"

start far --port "$port" --data-dir "$folder/member" --host 0.0.0.0 --insecure --advertise 192.0.2.1
says far '^ready ' 20
seed=$port
ip address delete 192.0.2.1/32 dev lo
new_port
start near --port "$port" --data-dir "$folder/near" --seed "127.0.0.1:$seed"
ends "$pid" 20
((status == 1)) && grep -q 'the member 192.0.2.1.* is on another machine' "$folder/near.log" ||
    fail "a node with a loopback address has not refused a member on another machine" "$folder/near.log"
echo "nor does it join a cluster that has members elsewhere"
