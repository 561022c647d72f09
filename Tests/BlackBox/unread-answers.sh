#!/usr/bin/env bash
# runs: release
# Clients that request large values and do not read them cannot make a node's memory grow without bound: they are
# disconnected, others are served meanwhile, and the memory is returned to the system.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
command -v curl >/dev/null || fail "curl is missing: install it"
ulimit -Sn "$(ulimit -Hn)"

new_port
start node --port "$port" --data-dir "$folder/node"
says node 'ready' 30
http="http://127.0.0.1:$((port + 1))"
resident() { awk '/^VmRSS/ { print int($2 / 1024) }' "/proc/$pid/status"; }

head -c 1048576 /dev/urandom >"$folder/value"
curl -sf -m 10 -T "$folder/value" "$http/v1/kv/large" || fail "the put failed"
before=$(resident)
peak=$before
# Several requests for each client, since the system itself buffers some 2 MiB for each connection.
printf -v question 'GET /v1/kv/large HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n'
for ((i = 0; i < 160; i++)); do
    exec {client}<>"/dev/tcp/127.0.0.1/$((port + 1))" || fail "client $i cannot connect"
    printf '%s' "$question$question$question$question" >&"$client"
    now=$(resident)
    ((now > peak)) && peak=$now
done

# A client that does not read is disconnected after 10 s at the latest; then there is room for others.
deadline=$((SECONDS + 20))
until curl -sf -m 20 -o "$folder/read" "$http/v1/kv/large" && now=$(resident) && ((now < before + 100)); do
    ((now > peak)) && peak=$now
    ((SECONDS <= deadline)) || fail "$now MiB are resident after 20 s; it was $before, and $peak at most"
    sleep 0.2
done
cmp "$folder/value" "$folder/read" || fail "the value has changed"
echo "resident: $before MiB before, $peak at most, $now afterwards"
((peak < before + 250)) || fail "the node has grown from $before to $peak MiB"
kill -TERM "$pid"
ends "$pid" 10
((status == 0)) || fail "the node ended with $status" "$folder/node.log"
