#!/usr/bin/env bash
# runs: release
# Debian's HAProxy, with the configuration of QueueRecipes.md, frees a worker that waits at a frozen node, and keeps
# tables and queues at one address.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
require_packages curl redis-tools liblua5.3-0 libopentracing-c-wrapper0 &&
    unpack_package haproxy "$root/.build/haproxy" || exit 1
cd "$folder" || exit 1

new_port
http=$((port + 1)) atomic=$((port + 3))
for index in 1 2 3; do
    with_atomic_port=1 start "n$index" --host "127.0.1.$index" --port "$port" --data-dir "n$index" --partitions 64 \
        --expect 3 --seed "127.0.1.1:$port" --seed "127.0.1.2:$port" --seed "127.0.1.3:$port" --timeout 30s
    pids[index]=$pid
done
for index in 1 2 3; do says "n$index" '^ready ' 60; done

# shellcheck disable=SC2016
sed -n '/^```haproxy/,/^```$/p' "$root/Modules/Guides/QueueRecipes.md" |
    sed "1d; \$d; s/10\.0\.0\./127.0.1./; s/bind :/bind 127.0.0.1:/; s/\b7401/$http/; s/\b7403/$atomic/" >haproxy.cfg
"$root/.build/haproxy/usr/sbin/haproxy" -db -n 100 -f haproxy.cfg >haproxy.log 2>&1 &
started+=("$!")

redis() { timeout 40 redis-cli -e -p "$atomic" "$@"; }
list_tables() {
    curl -sS --fail-with-body -m 40 --noproxy '*' -H 'X-Amz-Target: DynamoDB_20120810.ListTables' \
        -H 'Content-Type: application/x-amz-json-1.0' --data '{}' "http://127.0.0.1:$http/"
}
# Leaves the node of the blocked worker in `index`.
find_worker() {
    for index in 1 2 3; do redis -h "127.0.1.$index" info clients | grep blocked_clients:1 && return; done
}

eventually list_tables
redis-cli -p "$atomic" blpop idle 0 >worker.log 2>&1 &
worker=$!
started+=("$worker")
eventually find_worker
kill -STOP "${pids[index]}"
begun=$SECONDS
ends "$worker" 60
says haproxy "with_quorum/n$index is DOWN" 5
echo "HAProxy ends the connections to a frozen node after $((SECONDS - begun)) s"
for length in 1 2 3; do
    [[ $(redis rpush jobs job) == "$length" ]] || fail "a queue is not served" haproxy.log
done
for _ in 1 2 3; do list_tables >out 2>&1 || fail "tables are not served" out; done
echo "queues and tables go on at the same address"
