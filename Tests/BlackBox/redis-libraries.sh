#!/usr/bin/env bash
# runs: release
# Python's sessions, caches, locks and rate limits work with three nodes, and django-redis loses no increment when one
# is killed. Some random commands get the replies of Redis. redis-parity.sh does more of both before a release.
# shellcheck source=Tests/BlackBox/lib/redis.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/redis.sh"
require_libraries || exit 1

start_flushable_cluster
start_redis redis
replies_equal 1 1500 "$port"
python_libraries_work "${redis_ports[0]}" "${redis_ports[@]}"
passes redis-cli -e -p "${redis_ports[1]}" hset user name Ada >/dev/null
[[ $(curl -s "$(url 1 /v1/kv/user)") == '{"name":"Ada"}' && $("$toystore" get user) == '{"name":"Ada"}' ]] ||
    fail "HTTP and the command line do not read a hash as JSON"
# The shell would report its death.
disown "${pids[3]}"
passes "$venv/bin/python" "$clients/django_increments.py" --kill "${pids[3]}" "${redis_ports[@]::2}"
echo "Python's libraries work with the nodes"
