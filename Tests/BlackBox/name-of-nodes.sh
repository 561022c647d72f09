#!/usr/bin/env bash
# runs: release
# For the command line and the benchmark, a name of three nodes is the list of their addresses. The nodes' certificate
# has only that name, and TLS checks it.
# shellcheck source=tools/lib/install.sh
source "$(dirname "${BASH_SOURCE[0]}")/../../tools/lib/install.sh"
require_packages openssl || exit 1
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"

{
    printf '127.0.0.%s all.test other.test\n' 1 2 3
    printf '%s one.test\n' ::1 127.0.0.2
} >hosts
echo 'multi on' >host.conf
for file in hosts host.conf; do mount --bind "$file" "/etc/$file" || fail "names cannot be changed here"; done

succeeds "$toystore" secret secret
certify=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2)
succeeds "${certify[@]}" -subj /CN=ca -keyout ca.key -out ca.pem
succeeds "${certify[@]}" -subj /CN=node -keyout node.key -out node.pem -CA ca.pem -CAkey ca.key \
    -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:all.test,DNS:one.test
for index in 1 2 3; do
    start "n$index" --host "127.0.0.$index" --data-dir "n$index" --partitions 16 --seed all.test --expect 3 \
        --secret-file secret --tls-cert node.pem --tls-key node.key --tls-ca ca.pem
    pids[index]=$pid
done
for index in 1 2 3; do says "n$index" '^ready ' 60; done
succeeds admin wait --at-most 60s
new_token token --write '' --read ''
login=(--token-file token --tls-ca ca.pem)

for node in other.test 127.0.0.1; do
    refused 3 'TLS has failed' "$toystore" put key value --node "$node" "${login[@]}"
    grep -q 'Check --node, and' out || fail "a failed handshake gets no advice" out
done
refused 2 'is about one node' admin leave --when-removed --node all.test
prints 'n2 stays a member' admin leave --when-removed --node one.test
succeeds admin backup backup --node all.test
echo "TLS checks the name, and a command about one node takes only a name of one"

bench=("$toystore-bench" load "${login[@]}" --mix put --keys 100 --connections 3 --in-flight 1 --warmup 0s)
succeeds "${bench[@]}" --target one.test --duration 500ms
"${bench[@]}" --target all.test --duration 600s >bench.log 2>&1 &
started+=($!)
loads_all() { (($(ss -Htnp | awk '/toystore-bench/ { print $5 }' | sort -u | wc -l) == 3)); }
eventually loads_all
kill_now "${started[-1]}"
echo "the benchmark loads each address"

first=$(getent ahosts all.test | sed -n '1s/^127\.0\.0\.\([0-9]\).*/\1/p')
kill -STOP "${pids[first]}"
export TOYSTORE_NODE=all.test
succeeds "$toystore" put key value "${login[@]}" --timeout 15s
prints '^value' "$toystore" get key "${login[@]}" --timeout 15s
prints "^ *n$first " admin status --timeout 15s
succeeds "$toystore" lock job "${login[@]}" --timeout 15s -- true
echo "the command line passes over a frozen node at the first address"
