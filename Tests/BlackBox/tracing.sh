#!/usr/bin/env bash
# runs: release
# A put with a traceparent is one trace over the logs of the nodes that take part in it, and no other request leaves a
# line. A dead replica shows in the trace, a client cannot flood the log, and a collector gets spans over OTLP.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
require_packages jq python3 || exit 1

# new_trace: sets `trace` to a new ID, and `header` to the arguments of curl that ask for it.
new_trace() {
    trace=$(od -An -N16 -tx1 /dev/urandom | tr -d ' \n')
    header=(-H "traceparent: 00-$trace-00f067aa0ba902b7-01")
}

# put PORT [QUERY]: writes the key in a new trace, whose ID the response must name.
put() {
    new_trace
    curl -sfi -m 10 -X PUT --data secret-value "${header[@]}" "http://127.0.0.1:$(($1 + 1))/v1/kv/secret-key${2-}" |
        grep -i "^X-Toystore-Trace-Id: $trace" >/dev/null
}

# spans: prints the logged spans of the trace as a JSON array.
spans() {
    cat "$folder"/n?.log | grep "$trace" | jq -s .
}

# has_spans CONDITION: succeeds if the spans of the trace meet a condition of jq.
has_spans() {
    spans | jq -e "$1" >/dev/null || { spans | jq -c '.[]' && false; }
}

export TOYSTORE_LOG_FORMAT=json
for index in 1 2 3 4 5; do
    new_port
    ports[index]=$port
    seed=(--seed "127.0.0.1:${ports[1]}")
    ((index == 1)) && seed=()
    start "n$index" --port "$port" --engine memory --partitions 16 ${seed[@]+"${seed[@]}"}
    says "n$index" '"message":"ready"' 60
    pids[index]=$pid
done
toystore=${node_program%-node}
export TOYSTORE_NODE=127.0.0.1:${ports[1]}
settle

location=$(curl -sf "$(url 1)/v1/locate/secret-key") || fail "the key cannot be located"
owners=$(jq -c '[.owners[].name] | sort' <<<"$location")
entry=$(jq -r '.fallbacks[0].name' <<<"$location")
entry_port=${ports[${entry#n}]}
url=http://127.0.0.1:$((entry_port + 1))/v1/kv/secret-key

eventually curl -sf -m 10 -X PUT --data secret-value "$url?pw=all"
curl -sf -m 10 -H "traceparent: 00-$(printf '%032d' 1)-00f067aa0ba902b7-00" "$url" >/dev/null || fail "the get has failed"
grep trace_id "$folder"/n?.log && fail "a request that did not ask for it was traced"

put "$entry_port" '?pw=all' || fail "the put has failed, or its response does not name the trace" "$folder/$entry.log"
# All owners have stored the write, and each span except the first has its parent in the trace.
eventually has_spans "
    ([.[] | select(.outcome == \"stored\" and .kind != \"client\") | .node] | unique | contains($owners))
    and any(.message == \"coordinator.write\" and .kind == \"server\" and .node != \"$entry\")
    and any(.message == \"PUT /v1/kv/{key}\" and .node == \"$entry\" and .outcome == \"204\")
    and (map(.parent_id) - map(.span_id) == [\"00f067aa0ba902b7\"])"
span_count=$(spans | jq length)

# With the default limit, ten requests in each second are traced. The operations of a batch count too.
new_trace
began=$SECONDS
curl -sf "${header[@]}" -H 'Content-Type: application/json' "${url%/*}:batch" \
    --data "$(jq -nc '[range(200) | {op: "get", key: "secret-key"}]')" >/dev/null || fail "the batch has failed"
curl -sf "${header[@]}" "$url?r=[1-2]&timeout=[5001-5100]" >/dev/null || fail "the gets have failed"
traced=$(spans | jq 'map(select(.message == "get")) | length')
((traced >= 1 && traced <= 10 * (SECONDS - began + 2))) || fail "$traced of 400 gets were traced"

victim=$(jq -r '.owners[2].name' <<<"$location")
kill -STOP "${pids[${victim#n}]}"
# The limit may be used up for a moment.
eventually put "$entry_port"
kill_now "${pids[${victim#n}]}"
eventually has_spans "any(.peer == \"$victim\" and .outcome != \"stored\") or any(.message == \"replica.fallback\")"
grep secret "$folder"/n?.log && fail "a key or a value was logged"

# A node whose collector is down or rejects spans says so, and sends its last spans when it stops.
new_port
collector_port=$port
new_port
start exporting --port "$port" --engine memory --trace 1 --otlp-endpoint "http://127.0.0.1:$collector_port"
says exporting '"message":"ready"' 60
put "$port" || fail "the put has failed" "$folder/exporting.log"
says exporting 'spans for the collector .* are lost' 60
python3 "$root/Tests/BlackBox/lib/collector.py" "$collector_port" >"$folder/collector.log" 2>&1 &
started+=($!)
says collector listening 60
"$toystore" get secret-key --node "127.0.0.1:$port" >/dev/null || fail "the get has failed" "$folder/exporting.log"
exec 3<>"/dev/tcp/127.0.0.1/$((port + 2))"
says exporting 'the collector .* gets all spans again' 60
printf 'STRLEN secret-key\r\n' >&3
read -r -t 30 -u 3 _ || fail "the Redis command has no reply" "$folder/exporting.log"
says exporting 'are lost: it has rejected 1 of them' 60
printf 'GETDEL secret-key\r\n' >&3
read -r -t 30 -u 3 _ || fail "the Redis command has no reply" "$folder/exporting.log"
put "$port" || fail "the put has failed" "$folder/exporting.log"
kill -TERM "$pid"
ends "$pid" 15
((status == 0)) || fail "the node has ended with $status" "$folder/exporting.log"
says collector "\"name\": \"PUT /v1/kv/\{key\}\".*\"traceId\": \"$trace\"" 60
for name in get GETDEL delete; do says collector "\"name\": \"$name\"" 60; done
grep secret "$folder/collector.log" && fail "a key or a value was exported"

echo "a forwarded put is one trace of $span_count spans; $traced of 400 gets in a row were traced"
