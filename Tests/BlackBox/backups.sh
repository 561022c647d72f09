#!/usr/bin/env bash
# runs: release
# Three nodes are backed up while they take writes, and restored into new clusters of one node and of four. In the same
# cluster, a restore does not revive what was deleted and reaped, and --as-writes does.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
export TOYSTORE_REAP_EVERY=1h
start_cluster 3 0
backup=$folder/backup

# each METHOD KEYS [VALUE]: sends a request for each key of a pattern of curl, which must succeed on all nodes.
each() {
    local codes
    codes=$(curl -s -o /dev/null -w '%{http_code}\n' -X "$1" ${3+--data "$3"} "$(url 1)/v1/kv/$2?w=all")
    [[ $(sort -u <<<"$codes") == 204 ]] || fail "$1 $2: $(sort <<<"$codes" | uniq -c | xargs)" "$folder/n1.log"
}
# exits STATUS PATTERN ARGUMENT…: runs the command line, and checks its exit status and its output.
exits() {
    "$toystore" "${@:3}" >"$folder/out" 2>&1 </dev/null
    (($? == $1)) && grep -qE "$2" "$folder/out" || fail "toystore ${*:3}: not status $1 with \"$2\"" "$folder/out"
}
total() { grep -o "\"$1\" *: *[0-9]*" "$folder/out" | awk -F : '{ sum += $2 } END { print sum + 0 }'; }
# contents PORT: prints what all replicas have of the keys. The context stands for the versions.
contents() {
    curl -s -w ' %{http_code} %header{x-toystore-context}\n' "http://127.0.0.1:$(($1 + 1))/v1/kv/{a,b}[1-60]?r=all" |
        sed '/^{.*"status":404/d; s/^ 404 .*/404/'
}

each PUT 'a[1-60]' "$(printf '%02000d' 1)"
each PUT 'b[1-60]' small

# A signal releases the snapshots.
"$toystore" backup "$backup" --rate 64KiB >/dev/null 2>"$folder/interrupted.log" &
started+=($!)
eventually compgen -G "$backup/segments/*.part"
kill -STOP "${started[-1]}"
exits 4 'another backup or restore uses' backup "$backup"
kill -TERM "${started[-1]}"
kill -CONT "${started[-1]}"
ends "${started[-1]}" 60
((status == 143)) || fail "SIGTERM ends a backup with $status" "$folder/interrupted.log"
says interrupted 'Run the backup again' 0
compgen -G "$folder/n?/snapshot-*/*" && fail "SIGTERM has left a snapshot"
rm -r "$backup"

# An interrupted backup does not look finished, and the next start removes a node's snapshot.
"$toystore" backup "$backup" --rate 64KiB >/dev/null 2>&1 &
started+=($!)
eventually compgen -G "$backup/segments/*.part"
kill_now "${started[-1]}"
exits 1 'no finished backup' backup "$backup" --verify
exits 1 'no finished backup' restore "$backup"
kill_now "${pids[3]}"
exits 0 'n3: left out: it cannot be reached' backup "$backup"
grep -q 'read quorum of all 64 partitions' "$folder/out" || fail "two of three members are not enough" "$folder/out"
restart 3
says n3 '^ready ' 60
compgen -G "$folder/n3/snapshot-*/*" && fail "a start has left a snapshot"
settle
eventually "$toystore" put busy0 value --w all

curl -s -o /dev/null -X PUT --data value "$(url 1)/v1/kv/busy[1-1000000]" &
started+=($!)
eventually "$toystore" get busy3
exits 0 '"quorum" *: *64' backup "$backup" --json
kill_now "${started[-1]}"
compgen -G "$folder/n3/snapshot-*/*" && fail "a finished backup has left a snapshot"
exits 0 'read back' backup "$backup"
each DELETE 'b[1-5]'
each PUT b6 changed
exits 0 copiedBytes backup "$backup" --json
(($(total copiedBytes) > 0 && $(total copiedBytes) * 10 < $(total bytes))) || fail "too much is copied" "$folder/out"
contents "${ports[1]}" >"$folder/expected"
(($(grep -c ' 200 ' "$folder/expected") == 115)) || fail "the keys cannot be read" "$folder/expected"
exits 2 'a backup of all members' backup "$backup" --member n2
exits 0 '64 have fewer holders' backup "$folder/member" --member n2
echo "a backup under writes, without a member, and an incremental one"

cp -a "$backup" "$folder/damaged"
file=$(ls -S "$folder"/damaged/segments/* | head -n 1)
byte=$(od -An -tu1 -j 5000 -N 1 "$file")
printf "\\$(printf %o $((byte ^ 1)))" | dd of="$file" bs=1 seek=5000 conv=notrunc status=none
exits 0 'read back' backup "$backup" --verify
exits 1 "${file##*/}: it does not match" backup "$folder/damaged" --verify
exits 1 'nothing was restored' restore "$folder/damaged"
echo "a flipped byte is found"

# The backup is current, so it is merged. The later write and the later deletes win.
each PUT b7 later
each DELETE 'a[1-3]'
each DELETE b8
exits 1 'has left out 4 keys deleted since' restore "$backup"
exits 0 '^later$' get b7 --r all
exits 1 '' get a1 --r all
"$toystore" reap --now >"$folder/reaping.log" 2>&1 &
reaping=$!
started+=("$reaping")

new_port
single=$port
start single --port "$single" --engine memory --partitions 16 --hash md5
says single '^ready ' 60
exits 0 'merged at the owners' restore "$folder/damaged" --accept-damage --node "127.0.0.1:$single"
contents "$single" | cmp -s - "$folder/expected" || fail "one new node has other data" "$folder/out"
# With the same flip at all members, no copy of a record is left.
for file in "$folder"/damaged/segments/*; do sed -i s/changed/chanGed/ "$file"; done
exits 1 'at least [0-9]+ records of the backup could not be read' restore "$folder/damaged" --accept-damage \
    --node "127.0.0.1:$single"
exits 3 'a store in memory' backup "$folder/memory" --node "127.0.0.1:$single"
kill_now "$pid"

new_port
start small --port "$port" --engine memory --max-value-size 1KiB
says small '^ready ' 60
exits 0 'merged at the owners' restore "$backup" --node "127.0.0.1:$port"
contents "$port" | cmp -s - "$folder/expected" || fail "a node with a lower limit has other data" "$folder/out"
kill_now "$pid"
echo "a restore brings values that are larger than clients may write"

new_port
start used --port "$port" --engine memory
says used '^ready ' 60
used=(--node "127.0.0.1:$port")
exits 0 stored put own value "${used[@]}"
exits 2 'has data of its own, so nothing was restored. Check' restore "$backup" "${used[@]}"
exits 0 stored put b9 own "${used[@]}"
exits 2 '1 key of the backup would get siblings' restore "$backup" "${used[@]}"
exits 1 'not found' get b10 "${used[@]}"
exits 0 '^1 key also written or deleted in this cluster' restore "$backup" --revive "${used[@]}"
exits 0 'merged at the owners' restore "$backup" "${used[@]}"
kill_now "$pid"
echo "another cluster that is in use needs a flag"

new_port
first=$port
for index in 1 2 3 4; do
    start "m$index" --port "$port" --data-dir "$folder/m$index" --partitions 32 --expect 4 --seed "127.0.0.1:$first"
    new_port
done
for index in 1 2 3 4; do says "m$index" '^ready ' 60; done
TOYSTORE_NODE=127.0.0.1:$first settle
for _ in 1 2; do
    exits 0 '"incompleteMembers"' restore "$backup" --node "127.0.0.1:$first" --json
    contents "$first" | cmp -s - "$folder/expected" || fail "four new nodes have other data" "$folder/out"
done
eventually "$toystore" repair --now --check --node "127.0.0.1:$first"
kill_now "${started[@]: -4}"
echo "three nodes are restored into one and into four"

ends "$reaping" 120
is_reaped() { "$toystore" reap --now | grep '^no tombstones are left'; }
eventually is_reaped
exits 2 'use --as-writes' restore "$backup" --revive
exits 1 '^4 keys in the quarantine of n1' restore "$backup"
for key in a1 a2 a3 b8; do exits 1 '' get "$key" --r all; done
exits 0 '^4 keys in the quarantine' quarantine
exits 0 '1 key restored' quarantine --restore b8
exits 0 '^small$' get b8
echo "reaped keys are not revived, but quarantined"

each DELETE 'a[4-5]'
each DELETE b9
each PUT a6 newer
exits 0 '^5 keys written again, 55 keys left alone' restore "$backup" --as-writes a
exits 0 '^0 keys written again' restore "$backup" --as-writes a
exits 0 'no value with this prefix' restore "$backup" --as-writes mistyped
for key in a1 a5; do exits 0 '^0+1$' get "$key"; done
exits 0 '^newer$' get a6
exits 1 '' get b9
echo "--as-writes brings back the deleted keys with a prefix"

kill_now "${pids[2]}" "${pids[3]}"
exits 3 'lacks a majority of the holders of 64 partitions' backup "$backup"
exits 0 'read quorum of all 64' backup "$backup" --verify
echo "a backup without a quorum does not replace the earlier one"
