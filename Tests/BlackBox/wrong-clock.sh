#!/usr/bin/env bash
# runs: release
# One of three nodes has a clock that is an hour behind, then correct, then a day ahead. Values with a time to live
# expire on time at every node, whichever node took them, and the log and the status report the wrong clock. A lock
# holds if that node starts while another is down.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
command -v curl >/dev/null || fail "curl is missing: install it"
require_packages faketime || exit 1
library=$(ls /usr/lib/*/faketime/libfaketimeMT.so.1)

ports=()
start_node() { # NAME, and further arguments
    new_port
    ports+=("$((port + 1))")
    start "$1" --port "$port" --data-dir "$folder/$1-data" "${@:2}"
}

start_node n1
seed=127.0.0.1:$port
says n1 "^ready " 20
start_node n2 --seed "$seed"
clock=$folder/clock
echo "-3600" >"$clock"
new_port
ports+=("$((port + 1))")
FAKETIME_TIMESTAMP_FILE=$clock FAKETIME_NO_CACHE=1 FAKETIME_DONT_FAKE_MONOTONIC=1 DONT_FAKE_MONOTONIC=1 \
    LD_PRELOAD=$library start n3 --port "$port" --seed "$seed" --data-dir "$folder/n3-data"
says n2 "^ready " 20
says n3 "^ready " 20

# expect NAME STATUS: every node must answer with this status for the value that each node took.
expect() {
    local reader writer status
    for reader in "${ports[@]}"; do
        for writer in "${ports[@]}"; do
            status=$(curl -s -o /dev/null -w '%{http_code}' "http://127.0.0.1:$reader/v1/kv/$1-$writer")
            [[ $status == "$2" ]] || fail "$1: written at port $writer and read at $reader, $status in place of $2"
        done
    done
}

lives_as_long_as_it_should() { # NAME
    local writer
    for writer in "${ports[@]}"; do
        answer=$(curl -s -S -w "%{http_code}" 2>&1 -X PUT --data x "http://127.0.0.1:$writer/v1/kv/$1-$writer?ttl=4")
        [[ $answer == 204 ]] || fail "$1: a write at port $writer was answered with $answer"
    done
    expect "$1" 200
    sleep 5.5
    expect "$1" 404
}

lives_as_long_as_it_should behind
says n1 "the clock of n3 is 3[56][0-9]{2}\.[0-9] s behind" 10
curl -s "http://127.0.0.1:${ports[0]}/v1/cluster" | grep -qE '"clockOffsetMilliseconds":-3[56][0-9]{5}[,}]' ||
    fail "the status does not report the clock"
echo "+0" >"$clock"
lives_as_long_as_it_should right
says n1 "the clock of n3 is right again" 10
echo "+86400" >"$clock"
lives_as_long_as_it_should ahead
says n1 "the clock of n3 is 86[0-9]{3}\.[0-9] s ahead" 10
(($(grep -c "the clock of n3 is" "$folder/n1.log") == 3)) || fail "the log repeats itself" "$folder/n1.log"

# All are killed. n2 stays down, so nothing outvotes the clock of n3.
[[ $(resp $((ports[0] + 1)) 'SET lock first NX EX 600') == +OK ]] || fail "the lock is not granted" "$folder/n1.log"
kill_now "${started[@]}"
export TOYSTORE_TRUST_DISK_AFTER=1s
start n1 --port $((ports[0] - 1)) --data-dir "$folder/n1-data"
FAKETIME_TIMESTAMP_FILE=$clock FAKETIME_NO_CACHE=1 FAKETIME_DONT_FAKE_MONOTONIC=1 DONT_FAKE_MONOTONIC=1 \
    LD_PRELOAD=$library start n3 --port $((ports[2] - 1)) --data-dir "$folder/n3-data"
for name in n1 n3; do says "$name" "cannot tell the time, because the clock of n3 is .* ahead of that of n1" 60; done
is_held() { [[ $(resp $(($1 + 1)) 'GET lock' 'SET lock second NX EX 600' 'TTL lock') =~ ^first\ \$-1\ :[45][0-9]{2}$ ]]; }
for index in 2 0; do eventually is_held "${ports[index]}"; done
resp $((ports[0] + 1)) 'SET other first NX EX 600' | grep -q "clocks disagree" || fail "an expiry is set by a wrong clock"
