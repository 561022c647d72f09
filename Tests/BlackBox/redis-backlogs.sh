#!/usr/bin/env bash
# runs: alone
# What Redis does with a backlog, a large job or a wide fan-in works at the atomic port, with the default settings.
# Each case runs at Redis and at three optimized nodes, which need 4 GiB of memory each.
#
#   redis-backlogs.sh [CASE…]      the cases are the functions of redis-queues/backlogs.py
#
# SCALES multiply the sizes ("1 10"). TARGETS can leave out one side ("redis toystore").
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
source Tests/BlackBox/lib/optimized.sh
# shellcheck source=Tests/BlackBox/lib/redis.sh
source Tests/BlackBox/lib/redis.sh
queues=$root/Tests/BlackBox/redis-queues
venv=$root/.build/venv-queues
require_packages php-cli php-redis php-laravel-framework ccache gcc && clients=$queues require_libraries || exit 1
export PYTHONPYCACHEPREFIX=$root/.build/pycache-queues TMPDIR=$folder

start_redis source --repl-diskless-sync-delay 0
options=(--source "$port" --toystore "$PROGRAMS/toystore" --scales "${SCALES:-1 10}")
for target in ${TARGETS:-redis toystore}; do
    if [[ $target == redis ]]; then
        start_redis redis --client-output-buffer-limit 'pubsub 0 0 0'
        options+=(--redis "$port")
    else
        with_atomic_port=1 start_cluster 3 0
        new_port
        with_atomic_port=1 start small --port "$port" --data-dir "$folder/small" --memory-limit 500MiB \
            --script-time-limit 10s
        says small '^ready ' 60
        options+=(--nodes "$((ports[1] + 3)) $((ports[2] + 3)) $((ports[3] + 3))" --small $((port + 3)))
    fi
done
"$venv/bin/python" "$queues/backlogs.py" "${options[@]}" "$@" || fail "a case has failed" "$folder/n1.log"
