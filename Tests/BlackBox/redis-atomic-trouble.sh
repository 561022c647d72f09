#!/usr/bin/env bash
# runs: release
# The atomic Redis port with full disks, at the memory limit, after the loss of a page, and when a token is revoked.
# Arguments choose some of the parts.
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/secure.sh"
with_atomic_port=1
export TOYSTORE_TIMEOUT=30s
job=$(printf '%050000d' 0)

# ask INDEX COMMAND…
ask() { resp $((ports[$1] + 3)) "${@:2}"; }
# matches PATTERN COMMAND…
matches() { "${@:2}" >answer 2>&1; cut -c -400 answer; grep -qE -- "$1" answer; }
check() { "$toystore" status --check --node "127.0.0.1:${ports[$1]}"; }
push_jobs() { for index in {1..30}; do prints "^:$index\$" ask 1 "RPUSH jobs $job"; done; }

# refuses_only_growth REASON: pushes until that fails, and checks that pops still work.
refuses_only_growth() {
    local length index
    length=$(ask 1 'LLEN jobs')
    while reply=$(ask 1 "RPUSH jobs $job") && [[ $reply == :* ]]; do
        length=$reply
        ((${length#:} < 200)) || fail "no push is refused"
    done
    [[ $reply == -REFUSED*$1* ]] || fail "a push fails with $reply" n1.log
    prints "^$length\$" ask 2 'LLEN jobs'
    for index in {1..12}; do
        reply=$(ask $((index % 3 + 1)) 'LPOP jobs')
        [[ $reply == "$job" ]] || fail "pop $index fails with ${reply:0:300}" n1.log
    done
    prints "^:$((${length#:} - 12))\$" ask 3 'LLEN jobs'
}

full_disks() {
    mkdir n1 n2 n3
    trap 'umount -lq "$folder"/n[123]; clean_up' EXIT
    for index in 1 2 3; do mount -t tmpfs -o size=64m none "n$index" || fail "there is no tmpfs"; done
    start_cluster 3 0
    push_jobs
    for index in {1..64}; do matches '^:' ask 1 "SETRANGE large$index 999999 x" >out || break; done
    refuses_only_growth 'disk is full'
    prints '^\+OK :0$' ask 3 FLUSHDB DBSIZE
    for index in {1..10}; do eventually matches '^:1000000$' ask 2 "SETRANGE large$index 999999 x"; done
    eventually matches '^:1$' ask 2 "RPUSH jobs $job"
    umount -l n1 n2 n3
    trap clean_up EXIT
}

# use_memory PERCENT: sets the limit of each node so that it uses this much of it.
use_memory() {
    for index in 1 2 3; do
        data=$(awk '/^VmData/ { print $2 }' "/proc/${pids[index]}/status")
        succeeds prlimit --pid "${pids[index]}" --data="$((data * 1024 * 100 / $1)):"
    done
}

# works_off COUNT: moves and finishes jobs. It pauses, so that jobs are left when the nodes notice a new limit.
works_off() {
    for _ in $(seq "$1"); do
        prints '^0+ :1$' ask 1 'BLMOVE jobs running LEFT RIGHT 1' "LREM running 1 $job"
        sleep 0.5
    done
}

memory_limit() {
    TOYSTORE_MEMORY_LIMIT=500MiB start_cluster 3 0
    push_jobs
    use_memory 78
    for index in 1 2 3; do says "n$index" 'memory is nearly used up' 60; done
    refuses_only_growth 'memory is nearly used up'
    # Half of the reserve is used too, so replicas refuse all other new keys.
    use_memory 90
    works_off 10
    eventually matches '^-REFUSED.*memory' ask 1 "RPUSH jobs $job"
    grep -q 'may or may not' answer && fail "a refusal doubts its own outcome" answer
    prints '^\+OK :0$' ask 3 FLUSHDB DBSIZE
    for index in 1 2 3; do succeeds prlimit --pid "${pids[index]}" --data=unlimited:; done
    eventually matches '^:1$' ask 2 "RPUSH jobs $job"
}

lost_page() {
    start_cluster 3 0
    for database in 1 2; do
        for index in {1..30}; do
            mark=$( ((index == 20)) && echo MARKED)
            prints ":$index\$" ask 1 "SELECT $database" "RPUSH jobs $mark$job"
        done
    done
    succeeds "$toystore" backup backup
    for index in 1 2 3; do stop_node "$index"; done
    for index in 1 2 3; do spoil "$index"; done

    for index in 1 2; do restart "$index" --trust-disk-after 1s; done
    eventually matches '^\+OK :30$' ask 1 'SELECT 1' 'LLEN jobs'
    prints CLUSTERDOWN ask 1 'SELECT 1' 'LINDEX jobs 19'
    matches 'lost data' check 1 >out && fail "a page counts as lost while an owner is down" out

    restart 3
    eventually matches 'database 2 has lost data' check 1
    eventually matches 'database 1 has lost data' check 1
    for index in 1 2 3; do refused 1 'atomic-db 2 --replace, or clear it with FLUSHDB' check "$index"; done
    prints 'no owner has' ask 1 'SELECT 1' 'LINDEX jobs 19'

    # Another node runs the database while it is cleared.
    runner=$("$toystore" explain --atomic-db 1 2>&1 | sed -n 's/^runner *n//p')
    kill -STOP "${pids[runner]}"
    eventually matches '^\+OK \+OK$' ask $((runner % 3 + 1)) 'SELECT 1' FLUSHDB
    kill -CONT "${pids[runner]}"
    succeeds "$toystore" restore backup --atomic-db 2 --replace
    eventually check 1
    prints '^\+OK MARKED0' ask 3 'SELECT 2' 'LINDEX jobs 19'
}

# as TOKEN INDEX COMMAND…: sends inline commands over TLS.
as() {
    printf '%s\r\n' "AUTH $(<"$1")" "${@:3}" QUIT |
        openssl s_client -quiet -CAfile ca.pem -connect "127.0.0.1:$((ports[$2] + 3))" 2>/dev/null | tr -d '\r'
}

revoked_token() {
    succeeds "$toystore" secret secret
    admin ca >ca.pem || fail "there is no CA"
    TOYSTORE_SECRET_FILE=secret start_cluster 3 0
    new_token root --admin
    new_token worker --atomic-db 0
    # One at each node, and so one at the runner.
    for index in 1 2 3; do
        as worker "$index" 'BLPOP jobs 0' >"blocked$index" &
        started+=($!)
        eventually matches '^blocked_clients:1' as root "$index" 'INFO clients'
    done
    succeeds admin token revoke worker
    for client in "${started[@]: -3}"; do ends "$client" 30; done
    prints '^:1$' as root 1 'RPUSH jobs resize'
    prints '^resize$' as root 2 'LPOP jobs'
}

(($#)) || set -- full_disks memory_limit lost_page revoked_token
for part in "$@"; do
    "$part"
    kill_now "${pids[@]}"
    started=()
    rm -rf n1 n2 n3
    echo "the atomic port copes with: ${part//_/ }"
done
