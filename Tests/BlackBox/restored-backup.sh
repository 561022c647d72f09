#!/usr/bin/env bash
# runs: release
# The line that each start logs about the store has the numbers of what was found: after a clean stop, after a kill, and
# after a kill during a write. After a backup was restored, it has those of the backup, and a warning follows.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
command -v curl >/dev/null || fail "curl is missing: install it"

new_port
other=$port
start other --port "$other" --data-dir "$folder/other"
says other '^ready ' 30
new_port

# opens ENDING NUMBER…: starts the node, and checks the line about its store.
opens() {
    local ending=$1 number line
    shift
    start node --port "$port" --data-dir "$folder/data" --seed "127.0.0.1:$other"
    says node '^ready ' 30
    line=$(grep 'the store is open' "$folder/node.log")
    for number in "$ending" "$@"; do
        grep -qE "$number( |$|,)" <<<"$line" || fail "no \"$number\" in: $line"
    done
}

# each METHOD FIRST LAST: sends one request for each key of a range, which must succeed on both nodes.
each() {
    local codes
    codes=$(curl -s -o /dev/null -w '%{http_code}\n' -X "$1" ${4+--data "$4"} "http://127.0.0.1:$((port + 1))/v1/kv/k[$2-$3]?w=all")
    [[ $(sort -u <<<"$codes") == 204 ]] || fail "$1: $(sort <<<"$codes" | uniq -c | xargs)" "$folder/node.log"
}

stop() {
    kill -TERM "$pid"
    ends "$pid" 10
}

opens 'it is new' keys=0 records=0 recordsRead=0 bytesCut=0
each PUT 1 100 value
stop
cp -a "$folder/data" "$folder/backup"
opens 'the last stop was clean' keys=100 tombstones=0 recordsRead=0 bytesCut=0 damagedRegions=0
each PUT 101 150 value
each DELETE 1 10
kill_now "$pid"
opens 'the last stop was not clean' keys=140 tombstones=10 'recordsRead=[1-9][0-9]+' bytesCut=0 damagedRegions=0
each PUT 151 151 value
kill_now "$pid"
echo "numbers after a clean stop and after a kill"

# The last record is cut off, as if the node had been killed while it wrote it.
segment=$(ls -t "$folder"/data/store/segment-*.log | head -n 1)
end=$(cmp -l "$segment" /dev/zero 2>/dev/null | tail -n 1 | awk '{ print $1 }')
dd if=/dev/zero of="$segment" bs=1 seek=$((end - 8)) count=8 conv=notrunc status=none
opens 'the last stop was not clean' 'keys=14[01]' 'bytesCut=[1-9][0-9]*' damagedRegions=0
kill_now "$pid"
echo "numbers after an incomplete write"

rm -rf "$folder/data"
mv "$folder/backup" "$folder/data"
opens 'the last stop was clean' keys=100 tombstones=0 recordsRead=0 bytesCut=0
says node "other nodes hold a newer version of this node's record" 20
echo "numbers of a restored backup, and a warning"
