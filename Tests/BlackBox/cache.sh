#!/usr/bin/env bash
# runs: release
# With --when-full expire-early, a cache writes five times the size of its disks, or of its memory, and no write is
# refused. A lock, a key of the atomic port and the values without an expiry stay.
lib=$(dirname "${BASH_SOURCE[0]}")/lib
# The namespace has no network from which to install the client.
bash -c 'source "$0/redis.sh" && require_libraries' "$lib" || exit 1
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$lib/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/redis.sh
source "$lib/redis.sh"
trap 'umount -lq "$folder"/n[123]; clean_up' EXIT

# cache STEP MEBIBYTES INDEX…: runs a step of the client at these nodes.
cache() {
    local index bases=()
    for index in "${@:3}"; do bases+=("${ports[index]}"); done
    passes "$venv/bin/python" "$root/Tests/BlackBox/cache/client.py" "$1" "$2" "${bases[@]}"
}

export TOYSTORE_WHEN_FULL=expire-early TOYSTORE_TIMEOUT=30s with_atomic_port=1
for name in n1 n2 n3; do
    mkdir "$folder/$name"
    mount -t tmpfs -o size=64m none "$folder/$name" || fail "no tmpfs can be mounted"
done
start_cluster 3 0
cache prepare 0 1
cache fill 320 1 2 3
cache check 32 1 2 3
! grep 'the disk is full' "$folder"/n?.log || fail "a node has been full"
grep -q 'has expired keys early' "$folder"/n?.log || fail "no log tells of it" "$folder/n1.log"
"$toystore" status >"$folder/status"
grep -qE '^n. has expired [0-9,]+ keys early' "$folder/status" || fail "the status does not tell of it" "$folder/status"
curl -s "$(url 1 /metrics)" "$(url 2 /metrics)" "$(url 3 /metrics)" >"$folder/metrics"
grep -q '^toystore_expired_early_total [1-9]' "$folder/metrics" || fail "no metric counts it"

# Nothing is reaped while a member is down.
kill_now "${pids[3]}"
cache fill 64 1 2
cache check 32 1 2

# Values without an expiry displace the cache, and are then refused as usual.
cache overflow 64 1 2
says n1 'finds nothing to expire early' 30
cache check 0 1 2
kill_now "${pids[1]}" "${pids[2]}"

start n1 --port "${ports[1]}" --engine memory --memory-limit 128MiB "${cluster_options[@]}"
says n1 '^ready ' 60
cache prepare 0 1
cache fill 640 1
cache check 20 1
