#!/usr/bin/env bash
# runs: release
# An archive in a folder undoes mistakes, serves DynamoDB's backups, and brings all data and the tokens into another
# cluster. Wrong keys, places and files get clear errors, and change nothing. An operator can repair and replace it.
# shellcheck source=Tests/BlackBox/lib/archive.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/archive.sh"
require_aws_clients
require_packages redis-tools || exit 1
client=("$venv/bin/python" "$root/Tests/BlackBox/tables/archives.py")
for file in secret key wrong-key; do succeeds "$toystore" secret "$file"; done
admin ca >ca.pem || fail "there is no CA"
mkdir scratch
export TOYSTORE_SECRET_FILE=secret AWS_CA_BUNDLE=ca.pem TMPDIR=$folder/scratch

node=(timeout 60 "$node_program" --port "$port" --data-dir unused)
refused 2 'must not contain each other' "${node[@]}" --archive unused/archive
refused 2 'does not have the key of an archive' "${node[@]}" --archive archive --archive-key-file ca.pem
AWS_SECRET_ACCESS_KEY='' refused 2 'there are no keys for S3' "${node[@]}" --archive s3://bucket/shop
refused 4 'does not exist' archive
[[ ! -e unused && ! -e archive ]] || fail "a refusal has created a folder"

cluster_options+=(--archive archive --archive-every 1s)
with_atomic_port=1 start_cluster 2 0
use_tables "${ports[2]}" https
new_token token --admin
new_token revoked --read ''
new_token reader --aws --read-table ''
new_token writer --aws --write-table ''
new_token shop --aws --read-table '' --write-table ''
# shellcheck source=/dev/null
source ./shop
# redis OFFSET ARGUMENT…: sends a command to the Redis port (2) or the atomic one (3).
redis() { REDISCLI_AUTH=$(<token) succeeds redis-cli -e --tls --cacert ca.pem -p $((ports[1] + $1)) "${@:2}"; }
metric() { curl -sf --cacert ca.pem --oauth2-bearer "$(<token)" "https://127.0.0.1:$((ports[1] + 1))/metrics" | grep "$1"; }
as() { env -u TOYSTORE_SECRET_FILE "$toystore" "${@:2}" --token-file "$1" --tls-ca ca.pem; }
checksums() { find "$1" -type f -exec cksum {} + | sort; }

succeeds "${client[@]}" fill orders 50
redis 3 -n 1 RPUSH queue job-{1..300}
redis 2 SET cart/1 milk
redis 2 SET cart/2 tea
redis 2 SET other first
parts=(--table=orders --atomic-db=1)
contents "${parts[@]}" >original
await_point
before=$instant
eventually holds '.archive | .lastPoint.whole and .bytes > 0 and .window.seconds > 0' at 2 "$toystore" status --check
prints '^archive: .*archive, by n1, ' "$toystore" status
for line in 'age_seconds [0-9]' 'overdue 0' 'point_whole 1' {window_seconds,size_bytes,points_total}' [1-9]' 'breaks_total 0'; do
    eventually metric "^toystore_archive_$line"
done

succeeds dynamodb delete-table --table-name orders
redis 3 -n 1 FLUSHDB
redis 2 SET cart/1 wrong
redis 2 SET other second
redis 2 DEL cart/2
await_point
refused 2 "archive's own cluster" restore --at "$before"
refused 1 'orders was deleted after .* give --at' restore --table orders
refused 1 'database 1 had no keys' restore --atomic-db 1
refused 1 "outside the archive's window" restore --atomic-db 1 --at 1d
succeeds restore "${parts[@]}" --at "$before"
has original "${parts[@]}"
refused 2 'because it exists' restore --table orders --at "$before"
succeeds restore --table orders --as former --at "$before"
has original --table=former --atomic-db=1
succeeds restore --as-writes cart/ --as old/ --at "$before"
succeeds restore --as-writes cart/ --replace --at "$before"
redis 2 MGET {cart,old}/{1,2} other
[[ $(xargs <out) == 'milk tea milk tea second' ]] || fail "the prefix is not as it was" out
echo "a deleted table, a flushed queue and an overwritten prefix have come back"

background flood "${client[@]}" flood $((ports[1] + 2))
eventually metric '^toystore_requests_waiting [1-9]'
await_point
kill "$pid" || fail "the load has ended early" flood.log
echo "an overloaded archiver makes points"

succeeds "${client[@]}" operations
prints 'carts was restored with 10 items' restore --table carts --named-backup kept
echo "DynamoDB's backups and restores work"

# This takes long enough for an interruption.
succeeds "$toystore" import --table former - < <(printf '{"Item":{"id":{"S":"%d"},"text":{"S":"%0300000d"}}}\n' {1..10})
succeeds "$toystore" token revoke revoked
parts+=(--table=former --table=carts --prefix=cart/)
contents "${parts[@]}" >original
await_point
# A cluster that has reaped would need --revive.
serve 3 --partitions 16 --table-shards 1 --reap-every 1h
# The nodes are stopped, so that the copy is of one instant.
kill -STOP "${pids[@]:1:2}" && cp -r archive copy && kill -CONT "${pids[@]:1:2}"
# Each later point needs the first one's base of the tokens.
for file in copy/{data,points}/000000000001-* copy/labels/*; do
    cp "$file" sound
    for flaw in damaged missing; do
        if [[ $flaw == damaged ]]; then tr '\0-\377' '\1-\377\0' <sound >"$file"; else rm "$file"; fi
        refused 1 "is $flaw" "$toystore" archive copy --verify
        refused 1 "is $flaw" at 3 "$toystore" restore copy
    done
    mv sound "$file"
done
refused 2 'is not encrypted' at 3 restore --archive-key-file key
refused 3 'no member runs with --archive' at 3 "$toystore" repair --archive
prints '^there are no tables$' at 3 "$toystore" tables
prints '^exported 0 keys' at 3 "$toystore" export -

for signal in INT KILL; do
    at 3 background restore "$toystore" restore archive --rate 64KiB
    says restore 'restoring table former' 60
    kill -"$signal" "$pid"
    ends "$pid" 60 2>/dev/null
    ((status != 0)) || fail "the restore has ended before SIG$signal" restore.log
    [[ $signal == KILL || -z $(ls -A scratch) ]] || fail "the restore has left scratch files"
done
redis 3 -n 1 RPUSH queue later
redis 2 SET cart/1 later
await_point
refused 2 'two points must not be mixed' at 3 restore --at "$instant"
refused 0 'an earlier restore into this cluster has chosen this point' at 3 restore
at 3 has original "${parts[@]}"
prints '^milk$' at 3 as token get cart/1
prints 'was revoked' at 3 as revoked get cart/1
echo "an interrupted restore into another cluster was completed"

checksums copy >unchanged
stop_node 3
serve 3 --partitions 16 --archive copy --archive-every 1s
eventually at 3 reports 'archive of another cluster'
eventually at 3 "$toystore" status --check --ignore archive
stop_node 3
succeeds diff unchanged <(checksums copy)

rm archive/data/000000000001-*
refused 0 'makes new bases in' "$toystore" repair --archive
await_point
refused 1 '^lost from' archive --verify
contents "${parts[@]}" >original
serve 4
succeeds at 4 restore
at 4 has original "${parts[@]}"
stop_node 4
echo "new bases have repaired the archive"

# use PLACE KEY: restarts the cluster with other settings.
use() {
    stop_node 1 && stop_node 2
    [[ -d $1 ]] && checksums "$1" >unchanged
    place=("$1" --archive-key-file "$2")
    for index in 1 2; do restart "$index" --archive "${place[@]}" --archive-every 1s; done
}
refused 1 'the nodes run with --archive archive' "$toystore" repair --adopt-archive encrypted
use encrypted key
eventually reports 'repair --adopt-archive'
[[ ! -e encrypted ]] || fail "the nodes write to a place that they have not adopted"
refused 0 'archives to .*encrypted$' "$toystore" repair --adopt-archive encrypted
await_point
eventually "$toystore" status --check
succeeds holds .encrypted archive --verify
prints 'with 50 items' restore --table orders --as decrypted
refused 2 'give its key' "$toystore" archive encrypted
use encrypted wrong-key
eventually reports 'encrypted with another key'
refused 2 'encrypted with another key' restore --table orders --replace
has original "${parts[@]}"
succeeds diff unchanged <(checksums encrypted)
echo "the cluster has adopted an encrypted archive, which refuses other keys"
