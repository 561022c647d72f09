#!/usr/bin/env bash
# runs: release
# A node on a small disk is filled until it rejects values, and reports that they were not written. After deletes it
# accepts values again. Every start logs one line about the store.
if [[ -z ${TOYSTORE_TEST_NAMESPACE-} ]]; then
    # Mounting a disk takes a mount namespace.
    for flags in -m -rm; do
        if unshare "$flags" true 2>/dev/null; then
            TOYSTORE_TEST_NAMESPACE=1 exec unshare "$flags" "$0"
        fi
    done
    echo "skipped: no mount namespace can be made here"
    exit 0
fi
unset TOYSTORE_TEST_NAMESPACE
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"

# each METHOD FIRST LAST [CURL ARGUMENT…]: sends one request for each key of a range; the status codes are in `codes`.
each() {
    local method=$1 range="[$2-$3]"
    shift 3
    codes=$(curl -s -o "$folder/answer" -w '%{http_code}\n' -X "$method" "$@" "http://127.0.0.1:$http/v1/kv/k$range")
}

count() { grep -c "^$1$" <<<"$codes"; }

# open PATTERN: starts the node, and checks the one line that it logs about its store.
open() {
    start small --port "$port" --data-dir "$folder/disk/data"
    says small '^ready ' 30
    [[ $(grep -c 'the store is open' "$folder/small.log") == 1 ]] || fail "not one line about the store" "$folder/small.log"
    grep -qE "the store is open.*$1|$1.*the store is open" "$folder/small.log" || fail "no \"$1\"" "$folder/small.log"
}

mkdir "$folder/disk"
head -c 200000 /dev/urandom >"$folder/value"
for size in 64 100; do
    mount -t tmpfs -o "size=${size}m" none "$folder/disk" || fail "no tmpfs of $size MiB"
    new_port
    http=$((port + 1))
    open 'it is new'
    resp $((port + 2)) 'RPUSH list a b c' 'HSET hash a 1 b 2' 'SET counter 1' 'INCR counter' >/dev/null

    each PUT 1 600 --data-binary "@$folder/value"
    stored=$(count 204)
    ((stored * 200000 > size * 800000)) || fail "$size MiB took only $stored values of 200 kB" "$folder/small.log"
    (($(count 503) == 600 - stored)) || fail "other answers than 204 and 503: $(sort <<<"$codes" | uniq -c)"
    grep -q '"outcome":"not-applied"' "$folder/answer" || fail "the outcome should be not-applied: $(cat "$folder/answer")"
    [[ $(curl -s -o /dev/null -w '%{http_code}' "http://127.0.0.1:$http/v1/kv/k600") == 404 ]] || fail "a rejected value was stored"

    # A load balancer must keep the node, because it still serves reads and deletes.
    readiness=$(curl -s -w ' %{http_code}' "http://127.0.0.1:$http/readyz")
    [[ $readiness == *'"writable":false'*' 200' ]] || fail "/readyz says $readiness" "$folder/small.log"

    # Refused atomic writes leave nothing behind, and those that make room work.
    for batch in {1..40}; do
        replies=$(resp $((port + 2)) "SADD new$batch-"{1..100}" $(printf '%04000d' 0)")
        [[ $replies == *:1* ]] || break
    done
    [[ $replies == *'the disk is full'* ]] || fail "a full disk takes new sets"
    replies=$(resp $((port + 2)) 'LTRIM list 0 1' 'HDEL hash a' 'HLEN hash' 'EXPIRE hash 600' 'DEL counter')
    [[ $replies == '+OK :1 :1 :1 :1' ]] || fail "a full disk refuses writes that make room: $replies"

    # Neither a stop nor a start needs the space that is reserved for deletes.
    kill -TERM "$pid"
    ends "$pid" 10
    ((status == 0)) || fail "the full node ended with $status" "$folder/small.log"
    open 'the last stop was clean'
    kill_now "$pid"
    open 'the last stop was not clean'

    each DELETE 1 "$stored"
    (($(count 204) == stored)) || fail "deletes were rejected: $(sort <<<"$codes" | uniq -c)" "$folder/small.log"
    for _ in {1..100}; do
        each PUT 1 "$((stored * 9 / 10))" --data-binary "@$folder/value"
        (($(count 204) == stored * 9 / 10)) && break
    done
    (($(count 204) == stored * 9 / 10)) || fail "after the deletes, the node takes $(count 204) of $stored values" "$folder/small.log"
    kill_now "$pid"
    umount "$folder/disk"
    echo "$size MiB: $stored values of 200 kB, then rejected as not applied, deleted, and written again"
done
