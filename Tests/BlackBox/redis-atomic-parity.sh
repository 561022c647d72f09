#!/usr/bin/env bash
# runs: release
# Random commands at the atomic Redis ports of three nodes have the replies, keyspace notifications and effects that
# they have at Redis. SEED and COUNT draw others, and ELEMENTS is the size of the large collections. Arguments, such as
# --keep-going, are those of redis-differential/atomic.py.
# shellcheck source=Tests/BlackBox/lib/redis.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/redis.sh"
require_packages redis-tools python3 || exit 1

atomic_ports=() seed=()
for index in 1 2 3; do
    new_port
    atomic_ports+=("$port")
    new_port
    ports[index]=$port
    # A debug build on a busy machine can take seconds for a large command.
    TOYSTORE_SCRIPT_TIME_LIMIT=20s TOYSTORE_TIMEOUT=30s start "n$index" --port "$port" --data-dir "$folder/n$index" \
        --redis-atomic-port "${atomic_ports[-1]}" --partitions 64 "${cluster_options[@]}" "${seed[@]}"
    says "n$index" '^ready ' 60
    seed=(--seed "127.0.0.1:${ports[1]}")
done
toystore=$(dirname "$node_program")/toystore
TOYSTORE_NODE=127.0.0.1:${ports[1]} settle

LC_ALL=C start_redis redis
python3 -B "$root/Tests/BlackBox/redis-differential/atomic.py" "${SEED:-1}" "${COUNT:-3000}" "$port" \
    "${atomic_ports[@]}" --elements "${ELEMENTS:-2000}" "$@" || fail "the nodes differ from Redis" "$folder/n1.log"
