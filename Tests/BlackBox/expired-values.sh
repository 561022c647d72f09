#!/usr/bin/env bash
# runs: release
# A node reclaims the disk space of expired values, even if there are no further writes, or if it is stopped or killed
# in the meantime. Values that do not expire stay.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
command -v curl >/dev/null || fail "curl is missing: install it"

megabytes() { du -s --apparent-size --block-size=1000000 "$folder/data" | cut -f1; }

open() {
    start one --port "$port" --data-dir "$folder/data"
    says one '^ready ' 20
}

# fill NAME TTL: 40 MB of values.
fill() {
    local codes
    codes=$(curl -s -o "$folder/answer" -w '%{http_code}\n' -X PUT --data-binary "@$folder/value" \
        "http://127.0.0.1:$http/v1/kv/$1[1-40]?ttl=$2")
    [[ $(sort -u <<<"$codes") == 204 ]] || fail "writes were answered with $(sort <<<"$codes" | uniq -c)" "$folder/one.log"
    (($(megabytes) >= 40)) || fail "40 MB take $(megabytes) MB only"
}

# The segment that is being written is compacted once expired values fill 16 MB of it, so that much may stay.
gives_back() {
    local deadline=$((SECONDS + 30))
    until (($(megabytes) < 20)); do
        ((SECONDS <= deadline)) || fail "$1: $(megabytes) MB are left of values that have expired" "$folder/one.log"
        sleep 0.5
    done
    [[ $(curl -s -o /dev/null -w '%{http_code}' "http://127.0.0.1:$http/v1/kv/$1[1-40]" | sed 's/404//g') == "" ]] ||
        fail "$1: an expired value is shown"
    [[ $(curl -s "http://127.0.0.1:$http/v1/kv/lasting") == stays ]] || fail "$1: a value without an end has gone"
}

head -c 1000000 /dev/urandom >"$folder/value"
new_port
http=$((port + 1))
open
curl -s --fail -X PUT --data stays "http://127.0.0.1:$http/v1/kv/lasting" || fail "nothing is written" "$folder/one.log"

fill running 2
gives_back running

fill stopped 4
kill -TERM "$pid"
ends "$pid" 10
((status == 0)) || fail "the node ended with $status" "$folder/one.log"
open
gives_back stopped

fill killed 4
kill_now "$pid"
open
gives_back killed
