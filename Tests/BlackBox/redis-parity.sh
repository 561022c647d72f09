#!/usr/bin/env bash
# runs: release
# The sessions, caches, locks and rate limits of Python, PHP and Ruby, and Prometheus' exporter, work with three nodes.
# Only their calls with several keys need --redis-multi per-key. django-redis loses no increment when one is killed.
# Redis passes the same checks. 100,000 random commands get the replies of Redis; SEED and COUNT draw others.
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
source Tests/BlackBox/lib/optimized.sh
# shellcheck source=Tests/BlackBox/lib/redis.sh
source Tests/BlackBox/lib/redis.sh
exporter=$root/.build/redis-exporter
require_libraries && require_packages php-cli php-redis ruby ruby-activesupport ruby-rack-attack ruby-redis &&
    unpack_package prometheus-redis-exporter "$exporter" || exit 1

# other_libraries_work PORT accepted|refused
other_libraries_work() {
    passes php "$clients/sessions.php" "$1"
    passes ruby "$clients/rails.rb" "$1" "$2"
    passes "$venv/bin/python" "$clients/several_keys.py" "$1" "$2"
    new_port
    "$exporter/usr/bin/prometheus-redis-exporter" -redis.addr "127.0.0.1:$1" -web.listen-address "127.0.0.1:$port" \
        >"$folder/exporter.log" 2>&1 &
    started+=("$!")
    eventually curl -sf "http://127.0.0.1:$port/metrics"
    for series in 'redis_up 1' 'redis_keyspace_hits_total [1-9]' 'redis_db_keys{db="db0"} [1-9]'; do
        grep -q "^$series" "$folder/out" || fail "the exporter does not have $series for port $1" "$folder/exporter.log"
    done
}
has_all_slots() { redis-cli -p "$1" cluster info | grep -q cluster_state:ok; }

new_port
start_redis redis-cluster --cluster-enabled yes --cluster-port "$port" --cluster-announce-ip 127.0.0.1
cluster_port=$port
passes redis-cli -e -p "$cluster_port" cluster addslotsrange 0 16383 >/dev/null
start_redis redis
redis_port=$port
other_libraries_work "$redis_port" accepted
eventually has_all_slots "$cluster_port"
python_libraries_work "$cluster_port" "$redis_port"
passes "$venv/bin/python" "$clients/django_increments.py" "$redis_port"

TOYSTORE_REDIS_MULTI=per-key start_flushable_cluster
other_libraries_work "${redis_ports[0]}" accepted
replies_equal "${SEED:-2}" "${COUNT:-100000}" "$redis_port"
kill_now "${pids[@]}"
rm -r "$folder"/n[123]

start_flushable_cluster
other_libraries_work "${redis_ports[0]}" refused
python_libraries_work "${redis_ports[0]}" "${redis_ports[@]}"
passes redis-cli -e -p "${redis_ports[1]}" hset user name Ada >/dev/null
[[ $(curl -s "$(url 1 /v1/kv/user)") == '{"name":"Ada"}' && $("$toystore" get user) == '{"name":"Ada"}' ]] ||
    fail "HTTP and the command line do not read a hash as JSON"
# The shell would report its death.
disown "${pids[3]}"
passes "$venv/bin/python" "$clients/django_increments.py" --kill "${pids[3]}" "${redis_ports[@]::2}"
echo "the libraries of Python, PHP and Ruby work with the nodes, and with Redis"
