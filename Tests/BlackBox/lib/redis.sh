# Functions for the scripts that compare nodes with Redis, or use its libraries. Sourced, not run.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/nodes.sh"
clients=$root/Tests/BlackBox/redis-clients
venv=$root/.build/venv-redis

# require_libraries: installs Redis, and the Python libraries in the versions of requirements.txt.
require_libraries() {
    require_packages redis-tools python3-venv && pip_install "$venv" --no-deps --requirement "$clients/requirements.txt"
}

# start_redis NAME [OPTION…]: starts Debian's Redis, or the program in `redis_server`; its port is in `port`.
start_redis() {
    # In Debian, the server is this program under another name. Its own package would start a service.
    ln -sf "${redis_server:-$(command -v redis-check-rdb)}" "$folder/redis-server"
    : >"$folder/$1.log"
    new_port
    "$folder/redis-server" --bind 127.0.0.1 --port "$port" --save '' --dir "$folder" "${@:2}" >"$folder/$1.log" 2>&1 &
    started+=("$!")
    says "$1" 'Ready to accept' 60
}

# start_flushable_cluster: starts three nodes that allow FLUSHALL; their Redis ports are in `redis_ports`.
start_flushable_cluster() {
    # A debug build on a busy machine can take seconds for a pipeline.
    TOYSTORE_REDIS_FLUSH=all TOYSTORE_TIMEOUT=30s start_cluster 3 0
    redis_ports=($((ports[1] + 2)) $((ports[2] + 2)) $((ports[3] + 2)))
}

# passes COMMAND…: fails unless the command succeeds.
passes() { timeout 1800 "$@" || fail "this has failed: $*" "$folder/n1.log"; }

# python_libraries_work CLUSTER_PORT PORT…
python_libraries_work() {
    passes "$venv/bin/python" "$clients/libraries.py" "$2" "$1"
    passes "$venv/bin/python" "$clients/django_caches.py" "${@:2}"
}

# replies_equal SEED COUNT REDIS_PORT: sends random commands to Redis and to the nodes.
replies_equal() { passes "$venv/bin/python" "$root/Tests/BlackBox/redis-differential/compare.py" "$@" "${redis_ports[@]}"; }

# The uses of redis-queues/run that redis-queues.sh tries; redis-queues-all.sh tries the others.
# shellcheck disable=SC2034
main_queues=(celery bullmq sidekiq)

# queues_work [--except] USE…: starts three nodes, and tries these uses with producers and workers at different ones.
queues_work() {
    with_atomic_port=1 TOYSTORE_TIMEOUT=30s start_cluster 3 0
    "$root/Tests/BlackBox/redis-queues/run" $((ports[1] + 3)) $((ports[2] + 3)) "$@" ||
        fail "a library does not work with the atomic Redis port" "$folder/n2.log"
}
