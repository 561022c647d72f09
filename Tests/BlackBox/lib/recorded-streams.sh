# What tools/record-streams and earlier-streams.sh share. Sourced, not run.
# shellcheck source=Tests/BlackBox/lib/archive.sh
source "$(dirname "${BASH_SOURCE[0]}")/archive.sh"
require_packages faketime || exit 1
export TOYSTORE_TABLE_SHARDS=2

# open HOURS: starts n1 with a clock that shows so many hours after the recording, because records last only a day.
open() {
    local libraries=(/usr/lib/*/faketime/libfaketimeMT.so.1) offset
    printf -v offset %+d $(($(date -ud 2026-12-01 +%s) + $1 * 3600 - EPOCHSECONDS))
    FAKETIME=$offset FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 LD_PRELOAD=${libraries[0]} \
        serve 1 --disks-are-encrypted true
    export TOYSTORE_NODE=127.0.0.1:${ports[1]}
}

# call OPERATION JSON [Streams]: sends a request of DynamoDB, or of DynamoDB Streams.
call() { curl -sS --fail-with-body -m 60 -H "X-Amz-Target: DynamoDB${3-}_20120810.$1" --json "$2" "$(url 1)"; }
# item KEY VALUE: prints the request to put an item.
item() { printf '{"TableName":"orders","Item":{"p":{"S":"%s"},"v":{"S":"%s"}}}' "$1" "$2"; }

# trigger_until VALUE: runs a trigger until it has appended this value to the file `events`.
trigger_until() {
    background trigger "$toystore" trigger copy --table orders -- tee -a events
    eventually grep -q "$1" events
    kill "$pid" && ends "$pid" 60
}
