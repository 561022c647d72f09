#!/usr/bin/env bash
# runs: always
# redis-cli, redis-benchmark and redis-py work with three nodes, also when one is killed. The table of commands that the
# unit tests use gets the same replies from the nodes and from Redis. Values are the same through all interfaces.
source "$(dirname "${BASH_SOURCE[0]}")/lib/redis.sh"
require_packages redis-tools python3-venv && require_python_package "$venv" redis 'redis>=5' || exit 1
cases=$root/Tests/NodeRedisAPITests/Cases

# prints PATTERN COMMAND…: fails unless the command's output matches.
prints() {
    "${@:2}" >"$folder/out" 2>&1
    grep -qE "$1" "$folder/out" || fail "this does not print \"$1\": ${*:2}" "$folder/out"
}
# cli NODE ARGUMENT…
cli() { timeout 60 redis-cli -p $((ports[$1] + 2)) "${@:2}"; }
check() { "$venv/bin/python" "$root/Tests/BlackBox/lib/redis_checks.py" "$@" || fail "$1 has failed" "$folder/n1.log"; }
has_keys() { [[ $(cli 2 dbsize) == "$1" ]]; }
statistics() { cli 1 --stat -i 0.1 | head -n 3; }

start_redis redis
check cases "$port" "$cases/like-redis.txt" "$cases/per-key.txt"
for name in expiry scan; do check "$name" "$port"; done

start_cluster 3 0
redis_port=$((ports[1] + 2))
url=$(url 1)
says n1 "^ready .* resp=127.0.0.1:$redis_port " 0

prints '^errors: 0, replies: 300$' cli 1 --pipe < <(printf 'SET item:%s value\r\n' {1..300})
cli 2 --scan --pattern 'item:*' | sort | diff - <(printf 'item:%s\n' {1..300} | sort) >"$folder/out" ||
    fail "a scan is wrong" "$folder/out"
eventually has_keys 300
prints '^300 strings with 1500 bytes' cli 3 --bigkeys
prints '^300 strings with [0-9]+ bytes' cli 3 --memkeys
prints '^300 +[0-9.]+M +[0-9]+ +0 +[0-9]+ ' statistics
check cases "$redis_port" "$cases/like-redis.txt" "$cases/unlike-redis.txt"
for name in expiry scan interfaces library abuse; do check "$name" "$redis_port"; done
prints '^"GET' timeout 120 redis-benchmark -p "$redis_port" -t set,get -n 200 -c 4 -P 4 -r 1000 --csv

prints '^OK$' cli 2 set greeting hello exat 4102444800
prints '^hello$' "$toystore" get greeting
prints '2100' curl -si "$url/v1/kv/greeting"
curl -sf -X PUT --data milk "$url/v1/kv/cart?ttl=1000" || fail "a key cannot be written through HTTP"
prints '^(1000|9[0-9][0-9])$' cli 3 ttl cart
"$toystore" put -q cart eggs --context none || fail "a sibling cannot be written"
prints '^eggs$' cli 3 get cart
prints '2\) 1# "value" => "milk"' cli 3 -3 --no-raw toy.siblings cart
prints '^1$' cli 2 del cart
prints ' 404 ' curl -si "$url/v1/kv/cart"
prints 'interface="redis"' curl -s "$url/metrics"
prints '^toystore_redis_refused_commands_total [1-9]' curl -s "$url/metrics"
says n1 'logged only once an hour: MSETNX is not supported' 5
curl -s -m 30 --data-binary $'SET page written\r\n' "http://127.0.0.1:$redis_port/" && fail "an HTTP request is answered"
prints '^0$' cli 1 exists page
prints '^toystore_redis_dropped_connections_total.reason="malformed". [1-9]' curl -s "$url/metrics"

kill_now "${pids[3]}"
eventually cli 1 -e set greeting again
prints '^again$' cli 2 getdel greeting
prints '^300$' cli 2 del item:{1..300}
kill_now "${pids[2]}"
prints 'missing: .*n2' cli 1 get greeting

# An idle connection does not keep a node from stopping.
exec 3<>"/dev/tcp/127.0.0.1/$redis_port"
kill -TERM "${pids[1]}"
ends "${pids[1]}" 30
((status == 0)) || fail "n1 has ended with code $status" "$folder/n1.log"

new_port
start per-key --port "$port" --engine memory --redis-multi per-key
says per-key '^ready ' 60
check cases $((port + 2)) "$cases/per-key.txt"
prints '^"MSET' timeout 120 redis-benchmark -p $((port + 2)) -t mset -n 200 -c 4 -P 4 -r 1000 --csv
kill_now "$pid"

new_port
start off --port "$port" --engine memory --resp-port 0
says off '^ready .* resp=off ' 60
if grep -qs '^0\{31\}1 ' /proc/net/if_inet6; then
    new_port
    start six --host ::1 --port "$port" --engine memory
    says six "^ready .* resp=\[::1\]:$((port + 2)) " 60
    prints '^OK$' redis-cli -h ::1 -p $((port + 2)) set key value
else
    echo "skipped IPv6: this host does not have the address ::1"
fi
echo "Redis clients work with the nodes"
