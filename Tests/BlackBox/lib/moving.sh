# Functions for the scripts that import from Redis. Sourced, not run. Their current folder is `$folder`.
# shellcheck source=Tests/BlackBox/lib/redis.sh
source "$(dirname "${BASH_SOURCE[0]}")/redis.sh"
# The next file makes a folder of its own.
rmdir "$folder"
# shellcheck source=Tests/BlackBox/lib/secure.sh
source "$root/Tests/BlackBox/lib/secure.sh"
require_libraries || exit 1
client=("$venv/bin/python" "$clients/moving.py")

# start_target COUNT: starts a cluster. The Redis ports of its first node are `shared` and `atomic`.
start_target() {
    with_atomic_port=1 TOYSTORE_REDIS_FLUSH=all TOYSTORE_TIMEOUT=30s TOYSTORE_SCRIPT_TIME_LIMIT=20s \
        TOYSTORE_MAX_VALUE_SIZE=1MiB start_cluster "$1" 0
    shared=$((ports[1] + 2)) atomic=$((ports[1] + 3))
}

# equal SOURCE TARGET [PREFIX…]: fails unless the target has just what the source has, without keys of these prefixes.
equal() { succeeds "${client[@]}" equal "$@"; }

# file_arrives PORT: fills a server, and imports its dump.rdb into both ports.
file_arrives() {
    succeeds "${client[@]}" fill "$1"
    prints OK resp "$1" SAVE
    succeeds "$toystore" import dump.rdb --atomic-port
    equal "$1" "$atomic"
    refused 1 '“stream:many” of database 0: only the atomic port has streams' "$toystore" import - < <(cat dump.rdb)
    equal "$1" "$shared" stream
}

# follow NAME ARGUMENT…: starts an import that follows, and waits until it does. Its pid is in `pid`.
follow() {
    : >"$1.log"
    "$toystore" import --follow "${@:2}" >"$1.log" 2>&1 &
    pid=$!
    started+=("$pid")
    says "$1" 'following with a lag of' 60
}

# stops NAME PID STATUS: ends such an import, and fails unless it has this exit status.
stops() {
    kill "$2" && ends "$2" 60
    [[ ${status-} == "$3" ]] || fail "the import $1 has not ended with $3" "$1.log"
}

# commands_arrive PORT PROGRAM: follows random commands, and compares the result with that of a replica of the server.
commands_arrive() {
    succeeds resp "$1" FLUSHALL
    succeeds resp "$atomic" FLUSHALL
    redis_server=$2 start_redis twin --replicaof 127.0.0.1 "$1" --dbfilename "twin-$1.rdb"
    says twin 'Finished with success' 60
    follow random "redis://127.0.0.1:$1" --atomic-port
    succeeds "${client[@]}" play "$1" 1
    prints '^1.5 :2$' resp "$1" 'HINCRBYFLOAT worker time 1.5' 'WAIT 2 120000'
    stops random "$pid" 0
    equal "$port" "$atomic"
}
