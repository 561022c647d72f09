# Debian's PostgreSQL 15: a primary with the number 7, and the standbys 8 and 9, of which one syncs each commit.
# Sourced after cluster.sh, not run; its functions are called in `$folder`.
# shellcheck disable=SC2154,SC2034 # cluster.sh has the variables.
require_packages postgresql-client-15 libicu72 libxml2 tzdata &&
    unpack_package postgresql-15 "$root/.build/postgresql" || exit
# The server refuses to run as root, and another user may be unable to read the repository.
cp -r "$root/.build/postgresql" "$folder" && chmod a+x "$folder" || exit
postgresql=$folder/postgresql/usr/lib/postgresql/15/bin
unprivileged=()
((EUID)) || unprivileged=(setpriv --reuid nobody --regid nogroup --clear-groups)
unset "${!PG@}"
trap 'stop_postgresql; clean_up' EXIT

# sql STATEMENTS: prints the primary's result.
sql() { /usr/lib/postgresql/15/bin/psql -XAtq -h 127.0.0.1 -p "${ports[7]}" -U postgres -c "$1"; }

start_postgresql() {
    local index
    mkdir -p nodes/n7 && chmod a+x nodes
    ((EUID)) || chown nobody nodes/n7
    "${unprivileged[@]}" "$postgresql/initdb" --no-sync -A trust -U postgres nodes/n7 >n7.log 2>&1 ||
        fail "PostgreSQL's files cannot be created" n7.log
    # The buffers are as large as a node's cache. Each load runs its own vacuum, so that no other is charged for it.
    cat >>nodes/n7/postgresql.conf <<END
listen_addresses = '127.0.0.1'
unix_socket_directories = ''
shared_buffers = $(awk '$1 == "MemTotal:" { print int($2 / 32) }' /proc/meminfo)kB
synchronous_standby_names = 'ANY 1 (*)'
primary_conninfo = 'host=127.0.0.1 port=${ports[7]} user=postgres'
wal_keep_size = 256MB
autovacuum = off
jit = off
max_parallel_workers_per_gather = 0
END
    for index in 8 9; do cp -a nodes/n7 "nodes/n$index" && touch "nodes/n$index/standby.signal"; done
    for index in 7 8 9; do
        "${unprivileged[@]}" "$postgresql/postgres" -D "nodes/n$index" -p "${ports[index]}" \
            >"n$index.log" 2>&1 </dev/null &
        pids[index]=$!
        until [[ $(sql "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'" 2>&1) == $((index - 7)) ]]; do
            keep_waiting 0.1
        done
    done
}

# A server that is killed would leave its shared memory behind.
stop_postgresql() {
    local index
    for index in 7 8 9; do
        [[ -z ${pids[index]-} ]] || { kill -QUIT "${pids[index]}" && wait "${pids[index]}"; } 2>/dev/null
        unset 'pids[index]'
    done
}
