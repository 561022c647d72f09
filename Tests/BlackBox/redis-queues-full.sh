#!/usr/bin/env bash
# runs: release
# The workers of Celery, BullMQ, Sidekiq, RQ and Laravel start on a full disk, and work off a backlog without an error,
# while producers are refused. Arguments choose some of them.

# Only the mounts are its own, because the libraries are installed from the network.
if [[ -z ${IS_IN_NAMESPACE-} ]]; then
    options=(--mount)
    ((EUID == 0)) || options+=(--map-root-user)
    IS_IN_NAMESPACE=1 exec unshare "${options[@]}" bash "$0" "$@"
fi
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"

mkdir "$folder/n1"
mount -t tmpfs -o size=96m none "$folder/n1" || fail "there is no tmpfs"
trap 'umount --lazy "$folder/n1"; clean_up' EXIT
with_atomic_port=1 TOYSTORE_DISK_RESERVE=16MiB TOYSTORE_TIMEOUT=30s start_cluster 1 0
(($#)) || set -- celery bullmq sidekiq rq laravel
FULL_DISK=$folder/n1 "$root/Tests/BlackBox/redis-queues/run" $((ports[1] + 3)) $((ports[1] + 3)) "$@" ||
    fail "a queue is not worked off on a full disk" "$folder/n1.log"
