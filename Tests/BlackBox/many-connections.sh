#!/usr/bin/env bash
# runs: release
# A node that may open only a few files keeps serving while far more clients connect and stay idle: it
# accepts writes, answers health checks, and closes the longest idle connections. With a limit that is too
# low it does not start, and says why. It raises the soft limit up to the hard one.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
command -v curl >/dev/null || fail "curl is missing: install it"
ulimit -Sn "$(ulimit -Hn)"

# limited SOFT HARD NAME ARGUMENT…: starts a node with these limits on open files.
limited() {
    local program=$node_program soft=$1 hard=$2
    shift 2
    printf '#!/usr/bin/env bash\nulimit -Sn %s\nulimit -Hn %s\nexec "%s" "$@"\n' "$soft" "$hard" "$program" \
        >"$folder/limited"
    chmod +x "$folder/limited"
    node_program=$folder/limited
    start "$@"
    node_program=$program
}

new_port
limited 40 40 starved --port "$port" --data-dir "$folder/starved"
ends "$pid" 20
((status != 0)) || fail "a node with 40 files has ended with 0" "$folder/starved.log"
grep -q 'ulimit -n' "$folder/starved.log" || fail "a node with 40 files does not say what to do" "$folder/starved.log"
echo "rejected with a reason: a limit of 40 files"

new_port
limited 40 5000 raised --port "$port" --data-dir "$folder/raised"
says raised '^ready ' 30
grep -qE '^Max open files +5000 +5000 ' "/proc/$pid/limits" || fail "the limit is $(grep 'open files' "/proc/$pid/limits")"
! grep -q 'only .* files' "$folder/raised.log" || fail "the node says that 5000 files are few" "$folder/raised.log"
kill_now "$pid"
echo "raised: a soft limit of 40 files"

new_port
limited 512 512 node --port "$port" --data-dir "$folder/node"
says node 'ready' 30
grep -q 'only 512 files' "$folder/node.log" || fail "the node does not say that 512 files are few" "$folder/node.log"
http="http://127.0.0.1:$((port + 1))"
curl -sf -m 10 -X PUT --data first "$http/v1/kv/first" || fail "the first put failed"

clients=()
connect() {
    local client
    exec {client}<>"/dev/tcp/127.0.0.1/$1" || fail "the node takes no more connections after ${#clients[@]}"
    clients+=("$client")
}
for ((i = 0; i < 1500; i++)); do
    connect $((port + 1))
    # Some connect to the port of peers and clients, and never send a hello.
    ((i % 10 == 0)) && connect "$port"
    if ((i % 100 == 99)); then
        curl -sf -m 5 -X PUT --data "$i" "$http/v1/kv/$i" || fail "a put failed with ${#clients[@]} idle connections" "$folder/node.log"
        curl -sf -m 5 -o /dev/null "$http/healthz" || fail "the health check failed with ${#clients[@]} idle connections"
    fi
done
open=$(find "/proc/$pid/fd" -mindepth 1 | wc -l)
((open < 450)) || fail "the node has $open of 512 files open"
echo "served with ${#clients[@]} idle connections, and $open files open"
kill -TERM "$pid"
ends "$pid" 10
((status == 0)) || fail "the node ended with $status" "$folder/node.log"
