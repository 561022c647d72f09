#!/usr/bin/env bash
# runs: release
# Segments are overwritten with zeros. Their keys are answered as damaged, never as absent; the log and the status count
# them; and values that are written again can be read.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"

# each METHOD FIRST LAST [CURL ARGUMENT…]: sends one request for each key of a range; the status codes are in `codes`.
each() {
    local method=$1 range="[$2-$3]"
    shift 3
    codes=$(curl -s -o "$folder/answer" -w '%{http_code}\n' -X "$method" "$@" "http://127.0.0.1:$((port + 1))/v1/kv/k$range")
}
all() { (($(grep -c "^$1$" <<<"$codes") == $2)) || fail "$3: $(sort <<<"$codes" | uniq -c | xargs)" "$folder/node.log"; }

# check_advises TEXT: succeeds if the check of health fails, and names this way out.
check_advises() {
    ! "${node_program%-node}" status --check --node "127.0.0.1:$port" >"$folder/status" 2>&1 &&
        tr '\n' ' ' <"$folder/status" | grep -e "$1"
}

# zero: overwrites every segment with zeros, without changing its length.
zero() {
    local file
    for file in "$folder"/data/store/segment-*.log; do
        head -c "$(stat -c %s "$file")" /dev/zero >"$folder/zeros"
        cat "$folder/zeros" >"$file"
    done
}

for stop in TERM KILL; do
    rm -rf "$folder/data"
    new_port
    start node --port "$port" --data-dir "$folder/data"
    says node '^ready ' 30
    each PUT 1 200 --data value
    all 204 200 "puts"
    if [[ $stop == TERM ]]; then
        kill -TERM "$pid"
        ends "$pid" 10
    else
        kill_now "$pid"
    fi
    zero

    start node --port "$port" --data-dir "$folder/data"
    says node '^ready ' 30
    each GET 1 200
    all 503 200 "reads of damaged keys"
    grep -q 'damaged or lost' "$folder/answer" || fail "the answer does not mention the damage: $(cat "$folder/answer")"
    if [[ $stop == TERM ]]; then
        # The index was checkpointed, so each damaged key is known, and no other key is in doubt.
        says node 'records=200.*stored records are damaged|stored records are damaged.*records=200' 20
        each GET 201 210
        all 404 10 "reads of keys that never existed"
    else
        says node 'records may be lost' 5
    fi
    curl -s "http://127.0.0.1:$((port + 1))/v1/cluster" | grep -qE '"damagedRecords":[1-9]' || fail "nothing in the status"
    "${node_program%-node}" status --node "127.0.0.1:$port" >"$folder/status" 2>&1
    grep -q '^node has damaged records' "$folder/status" || fail "the command line does not show the damage" "$folder/status"
    eventually check_advises "$([[ $stop == TERM ]] && echo 'keys again' || echo 'accept-loss')"
    each PUT 1 200 --data again
    all 204 200 "puts over damaged keys"
    each GET 1 200
    all 200 200 "reads of rewritten keys"
    (($(grep -c 'stored records are damaged' "$folder/node.log") <= 1)) || fail "the damage was logged more than once" "$folder/node.log"
    kill -TERM "$pid"
    ends "$pid" 10

    start node --port "$port" --data-dir "$folder/data" --accept-loss on
    says node '^ready ' 30
    each GET 201 210
    all 404 10 "reads of keys that never existed, with the loss accepted"
    kill_now "$pid"
    echo "zeros after SIG$stop: damaged, not absent; counted; rewritten"
done
