#!/usr/bin/env bash
# runs: release
# Scripts and transactions work on large values, publish, and are known at every node. Redis passes the same checks.
# A script that does not end gets the error of --script-time-limit.
# shellcheck source=Tests/BlackBox/lib/redis.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/redis.sh"
require_libraries || exit 1

# A debug build needs much more time for a large collection.
TOYSTORE_SCRIPT_TIME_LIMIT=20s start_flushable_cluster
passes "$venv/bin/python" "$clients/scripts.py" "${redis_ports[@]}"
start_redis redis
passes "$venv/bin/python" "$clients/scripts.py" "$port" "$port" "$port"

new_port
start hasty --port "$port" --data-dir "$folder/hasty" --script-time-limit 50ms
says hasty '^ready ' 60
for count in 0 1; do
    redis-cli -p $((port + 2)) eval 'while true do end' "$count" key >"$folder/out" 2>&1
    grep -q 'more than 50 ms.*--script-time-limit' "$folder/out" || fail "a loop with $count keys got" "$folder/out"
done
echo "scripts work on large values, publish, are known at every node, and end at their limit"
