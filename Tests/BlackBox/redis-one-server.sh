#!/usr/bin/env bash
# runs: always
# The atomic Redis ports of three nodes act as one server for several clients, and apart from the other interfaces.
# shellcheck source=Tests/BlackBox/lib/redis.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/redis.sh"
require_packages curl python3 python3-redis || exit 1

with_atomic_port=1 TOYSTORE_REDIS_FLUSH=all TOYSTORE_TIMEOUT=30s \
    TOYSTORE_MAX_VALUE_SIZE=1MiB TOYSTORE_MEMORY_LIMIT=512MiB start_cluster 3 0
/usr/bin/python3 -B "$root/Tests/BlackBox/redis-clients/one_server.py" "${started[-1]}" "${ports[@]}" ||
    fail "the atomic Redis ports are not one server" "$folder/n1.log"
curl -s -o "$folder/metrics" "http://127.0.0.1:$((ports[1] + 1))/metrics"
grep -q '^toystore_group_requests_total.outcome="done". [1-9]' "$folder/metrics" || fail "the requests are not counted"
