#!/usr/bin/env bash
# runs: release
# redis-py's subscribers get the messages that are published at another node, and Celery's result backend works with its
# default settings. Redis passes the same checks.
# shellcheck source=Tests/BlackBox/lib/redis.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/redis.sh"
require_libraries || exit 1

start_flushable_cluster
passes "$venv/bin/python" "$clients/channels.py" "${redis_ports[@]}"
start_redis redis
passes "$venv/bin/python" "$clients/channels.py" "$port" "$port"
echo "messages reach the subscribers of other nodes"
