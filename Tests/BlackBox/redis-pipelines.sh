#!/usr/bin/env bash
# runs: release
# A lock that is released in the pipeline of a write protects that write. No pipeline, transaction or crowd of clients
# with large replies kills a node that has a cap on its memory.
# shellcheck source=Tests/BlackBox/lib/redis.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/redis.sh"
require_packages python3-venv && require_python_package "$venv" redis 'redis>=5' || exit 1

export TOYSTORE_REDIS_MULTI=per-key
start_flushable_cluster
passes "$venv/bin/python" "$clients/order.py" 50 "${redis_ports[@]}"

# In a program that has Swift's libraries, Foundation's 35 MiB for Unicode count as data. Smaller stacks make up for it.
[[ $(ldd "$node_program") == *libswiftCore* ]] || ulimit -S -s $((6 << 10))
usual=$(ulimit -S -d)
ulimit -S -d $((256 << 10))
new_port
start capped --port "$port" --data-dir "$folder/capped" --event-loops 2 --timeout 60s
ulimit -S -d "$usual"
says capped '^ready ' 60
timeout 900 "$venv/bin/python" "$clients/large_replies.py" $((port + 2)) ||
    fail "large replies are not answered" "$folder/capped.log"
echo "pipelines keep their order, and their replies stay within the memory"
