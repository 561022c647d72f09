#!/usr/bin/env bash
# runs: release
# A node that cannot start gives the reason in a sentence, and exits with an error.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"

# refused WHAT PATTERN ARGUMENT…: a start that must fail, with a message that matches.
refused() {
    local what=$1 pattern=$2
    shift 2
    start refused "$@"
    ends "$pid" 20
    ((status != 0)) || fail "$what: the node ended with 0" "$folder/refused.log"
    grep -qiE "$pattern" "$folder/refused.log" || fail "$what: the log does not match \"$pattern\"" "$folder/refused.log"
    ! grep -q '^ready ' "$folder/refused.log" || fail "$what: the node reported that it is ready" "$folder/refused.log"
    ! grep -qE 'Fatal error|Crash|Illegal instruction' "$folder/refused.log" || fail "$what: it crashed" "$folder/refused.log"
    echo "rejected with a reason: $what"
}

new_port
first=$port
start first --port "$first" --data-dir "$folder/first"
first_pid=$pid
says first '^ready ' 30

new_port
refused "a port in use" "$first.*(in use|taken)|(in use|taken).*$first" --port "$first" --data-dir "$folder/other"
refused "an HTTP port in use" "port $first is in use.*--http-port" \
    --port "$port" --http-port "$first" --data-dir "$folder/other"
refused "a Redis port in use" "port $first is in use.*--redis-port" \
    --port "$port" --redis-port "$first" --data-dir "$folder/other"
[[ ! -e $folder/other/identity ]] || fail "a start that was rejected for a port has created a cluster"
refused "a data directory in use" "in use" --port "$port" --data-dir "$folder/first"
: >"$folder/file"
refused "a data directory under a file" "$folder/file" --port "$port" --data-dir "$folder/file/data"
if ((EUID != 0)); then
    mkdir "$folder/closed"
    chmod a-w "$folder/closed"
    refused "a data directory that cannot be written" "$folder/closed" --port "$port" --data-dir "$folder/closed/data"
elif [[ -d /proc/self ]]; then
    # Nobody can create a folder there, not even root.
    refused "a data directory that cannot be written" "/proc/toystore" --port "$port" --data-dir /proc/toystore
fi
refused "an unknown flag" "prot" --prot 7400
refused "a port out of range" "70000" --port 70000 --data-dir "$folder/other"
refused "a cluster of another name" "belongs to the cluster \"toystore\"" \
    --port "$port" --data-dir "$folder/other" --cluster elsewhere --seed "127.0.0.1:$first"
refused "another number of partitions" "1024 partitions.*--partitions" \
    --port "$port" --data-dir "$folder/other" --partitions 64 --seed "127.0.0.1:$first"


# A node that has run alone is to join a cluster now.
new_port
alone=$port
start alone --port "$alone" --data-dir "$folder/alone"
alone_pid=$pid
says alone '^ready ' 30
refused "the name of a running member" "name \"first\" belongs to a member that is running" \
    --name first --port "$((alone + 3))" --data-dir "$folder/namesake" --seed "127.0.0.1:$first"
kill_now "$alone_pid"
refused "a node with data of its own that is given the seed of another cluster" "$first belongs to another cluster.*move .*/alone" \
    --port "$alone" --data-dir "$folder/alone" --seed "127.0.0.1:$first"
start alone --port "$alone" --data-dir "$folder/alone" --weight 200 --seed "127.0.0.1:$((alone + 3))"
says alone "$((alone + 3)) does not answer.*continues as a member of its cluster" 20
says alone 'weight 100 is now 200; no partition moves' 20
says alone '^ready ' 30
echo "a member starts although its seeds do not answer, and logs what has changed"
kill_now "$pid"
for missing in identity membership store; do
    mv "$folder/alone/$missing" "$folder/missing"
    refused "a data directory without $missing" "/alone/$missing.*, or move .*/alone away" \
        --port "$alone" --data-dir "$folder/alone"
    rm -rf "$folder/alone/$missing"
    mv "$folder/missing" "$folder/alone/$missing"
done

# A port is taken while the node waits for its seed. So the node stops just as it opens its first connections.
for flag in --http-port --redis-port --http-port --redis-port; do
    new_port
    seed=$port
    new_port
    SWIFTNIO_STRICT=1 start late --port "$port" "$flag" "$((seed + 1))" --engine memory \
        --seed "127.0.0.1:$seed"
    late_pid=$pid
    # Until then, nothing accepts a connection there. These commands are builtins, and so notice even a moment.
    for ((end = SECONDS + 20; SECONDS < end; )); do
        { true <"/dev/tcp/127.0.0.1/$((seed + 1))"; } 2>/dev/null && fail "$flag was open before the node served it"
        read -rd '' log <"$folder/late.log"
        [[ $log == *'waiting for a seed'* ]] && break
    done
    says late 'waiting for a seed' 20
    start squatter --port "$((seed + 1))" --http-port 0 --redis-port 0 --engine memory --partitions 8
    squatter_pid=$pid
    says squatter '^ready ' 30
    start seed --port "$seed" --http-port 0 --redis-port 0 --engine memory --partitions 8
    ends "$late_pid" 30
    ((status == 1)) && grep -q "is in use.*$flag" "$folder/late.log" ||
        fail "a node whose $flag was taken meanwhile ended with $status" "$folder/late.log"
    kill_now "$pid" "$squatter_pid"
done
echo "a node whose port is taken during its start stops cleanly"

kill -0 "$first_pid" 2>/dev/null || fail "the running node has ended meanwhile" "$folder/first.log"
kill -TERM "$first_pid"
ends "$first_pid" 10
((status == 0)) || fail "the running node ended with $status on SIGTERM" "$folder/first.log"
