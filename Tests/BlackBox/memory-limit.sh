#!/usr/bin/env bash
# runs: release
# A node that is short of memory refuses new keys, serves reads and deletes, says why, and starts again.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
require_packages curl util-linux || exit 1

# answers STATUS METHOD KEY [FILE]
answers() {
    [[ $(curl -s -m 10 -o "$folder/body" -w '%{http_code}' -X "$2" ${4:+--data-binary "@$4"} "$(url 1 "/v1/kv/$3")") == "$1" ]]
}
refuses_new_keys() { answers 503 PUT "new-$RANDOM" "$folder/small"; }

# serves_the_rest DELETED_KEY
serves_the_rest() {
    grep -q 'memory is nearly used up.*"outcome":"not-applied"' "$folder/body" || fail "the refusal does not say why" "$folder/body"
    says n1 'memory is nearly used up.*--memory-limit' 10
    curl -sf "$(url 1 /readyz)" | grep -q '"writable":false' || fail "the node is not ready, or claims to be writable"
    "$toystore" status >"$folder/status" 2>&1
    grep -q 'memory is nearly used up' "$folder/status" || fail "the status does not say why" "$folder/status"
    answers 200 GET 0 || fail "a read fails" "$folder/body"
    answers 204 PUT 0 "$folder/small" || fail "a key cannot be written again" "$folder/body"
    answers 204 DELETE "$1" || fail "a delete fails" "$folder/body"
}

echo -n small >"$folder/small"
head -c 500000 /dev/zero >"$folder/large"
# So the node has as few threads as under the lower limits below, whose stacks count as data.
cluster_options+=(--memory-limit 500MiB)
start_cluster 1 5

# A resource limit, which is lowered and raised while the node runs.
data=$(awk '/^VmData/ { print $2 * 1024 }' "/proc/${pids[1]}/status")
prlimit --pid "${pids[1]}" --data="$((data + (16 << 20))):" || exit 1
eventually refuses_new_keys
serves_the_rest 1
prlimit --pid "${pids[1]}" --data=unlimited: || exit 1
eventually answers 204 PUT after "$folder/small"
says n1 'accepts writes again' 10

# A start with a limit that it has reached already, and with 50 MB of the log to replay.
for key in {1..100}; do answers 204 PUT "large-$key" "$folder/large" || fail "a value is refused" "$folder/body"; done
kill_now "${pids[1]}"
(ulimit -Sd $((data / 1024 + 16384)) && exec "$node_program" --name n1 --port "${ports[1]}" --data-dir "$folder/n1") \
    >"$folder/n1.log" 2>&1 </dev/null &
pids[1]=$!
started+=("$!")
says n1 '^ready ' 60
extra=$(awk '/^VmHWM/ { most = $2 } /^VmRSS/ { print int((most - $2) / 1024) }' "/proc/${pids[1]}/status")
((extra < 8)) || fail "the start has taken $extra MiB more than the node needs afterwards"
eventually refuses_new_keys
serves_the_rest 2
stop_node 1

# The setting, at a node whose values are in memory. It stays below the limit, and deletes make room.
start n1 --port "${ports[1]}" --engine memory --memory-limit 96MiB
says n1 '^ready ' 60
answers 204 PUT small "$folder/small" || fail "the first value is refused" "$folder/body"
answers 204 PUT 0 "$folder/large" || fail "the first large value is refused" "$folder/body"
for ((count = 1; count < 200; count++)); do answers 204 PUT "$count" "$folder/large" || break; done
# Before anything is freed, which may end the pressure.
answers 503 PUT small "$folder/large" || fail "a value in memory can grow"
serves_the_rest 1
used=$(awk '/^RssAnon/ { print int($2 / 1024) }' "/proc/$pid/status")
((used >= 64 && used < 96)) || fail "the node uses $used MiB after $count values"
for ((key = 2; key < count; key++)); do answers 204 DELETE "$key" || fail "a delete fails" "$folder/body"; done
eventually answers 204 PUT after "$folder/large"
