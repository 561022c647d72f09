#!/usr/bin/env bash
# runs: ci
# What tools/record-release has had a release write can be read whole: a data directory after a clean stop and after a
# kill, a backup and an export. A member delivers the hints in its directory. From 0.5 on, there are also a table and
# an atomic database, and from 0.7 on a store with unindexed drops and a trigger that belongs to a token.
# shellcheck source=tools/lib/install.sh
source "$(dirname "${BASH_SOURCE[0]}")/../../tools/lib/install.sh"
require_packages python3 || exit 1
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
toystore=$(dirname "$node_program")/toystore
# Without reaping and repairs, tombstones stay, and only a hint brings a write to another member.
export TOYSTORE_CLUSTER=earlier TOYSTORE_REAP_EVERY=1h TOYSTORE_COMPARE_EVERY=1d

run() { "$toystore" "$@" >"$folder/out" 2>"$folder/errors" || fail "$subject: toystore $*" "$folder/errors"; }
open() { start "$1" --data-dir "$data/$1" "${@:2}" && says "$1" '^ready ' 60; }
stop() { kill -TERM "$1" && ends "$1" 60; }
# counts FIELD PATTERN: whether the numbers that the members report match.
counts() {
    run status --json
    [[ $(grep -o "\"$1\" *: *[0-9]*" "$folder/out" | tr -cd '0-9\n' | xargs) =~ ^($2)$ ]]
}
# The export has each key with its values, their media types, times and expiries.
keys() { grep '"values"' "$1" | sed "${2-}" | sort; }
has_values() {
    run export -
    diff <(keys "$release/export.jsonl" "$@") <(keys "$folder/out" "$@") >"$folder/difference" ||
        fail "$subject has other values (>) than were written (<)" "$folder/difference"
    run get value-5
    [[ $(<"$folder/out") == "value 5" ]] || fail "$subject has a wrong value" "$folder/out"
    [[ $release == */0.3 ]] && return
    replies=$(resp 7402 'GET counter' 'SET lock other NX' 'HGETALL hash' 'SMEMBERS set' 'ZSCORE sorted member' \
        'LRANGE list 0 -1' 'SELECT 1' 'GET elsewhere')
    [[ $replies == '3 $-1 field value member 1.5 first second +OK value' ]] ||
        fail "$subject has other values at the Redis port: $replies"
}
# The value that has expired counts as deleted once compaction has dropped its bytes.
has_deletes() { counts tombstones '3|4' || fail "$subject has lost deletes" "$folder/out"; }
groups() { python3 "$root/Tests/BlackBox/lib/recorded_groups.py" "$@" || fail "$subject is not read whole"; }

for release in "$root"/Tests/EarlierReleases/*/export.jsonl; do
    release=${release%/*}
    data=$(mktemp -d -p "$folder")
    tar -xzf "$release/directories.tar.gz" -C "$data" || exit 1
    # The second start opens what this release has written.
    for directory in clean clean killed killed; do
        subject=${release##*/}/$directory
        chmod 755 "$data/$directory/store"
        open "$directory"
        has_values && has_deletes
        [[ $(stat -c %a "$data/$directory/store") == 700 ]] || fail "other users can read the store of $subject"
        stop "$pid"
    done

    subject=${release##*/}/backup
    run backup "$data/backup" --verify
    open restored
    run restore "$data/backup"
    has_values && has_deletes
    stop "$pid"

    subject=${release##*/}/export.jsonl
    open imported
    run import "$release/export.jsonl"
    has_values 's/,"writtenMilliseconds":[0-9]*//g'
    stop "$pid"

    subject=${release##*/}/with-hints
    open with-hints
    first=$pid
    counts hintsPending '3( 0)?|0 3' || fail "$subject has lost hints" "$folder/out"
    open hints-recipient --port 7410
    eventually counts hintsPending '0 0'
    eventually counts keys '3 3'
    stop "$pid"
    stop "$first"
    echo "the data directories, hints, backup and export of ${release##*/} are read whole"

    [[ $release == */0.[34] ]] && continue
    for directory in groups-{clean,killed,killed,restored,imported}; do
        subject=${release##*/}/$directory
        open "$directory" --redis-atomic-port 7403 --partitions 64 --timeout 30s
        if [[ $directory == *restored ]]; then
            run backup "$data/groups-backup" --verify
            run restore "$data/groups-backup"
        elif [[ $directory == *imported ]]; then
            groups create
            run import --table orders "$data/table.jsonl"
            run import --atomic-db 2 "$data/database.jsonl"
        fi
        groups change check
        stop "$pid"
    done
    echo "so are its table and its atomic database"

    [[ $release == */0.[56] ]] && continue
    subject=${release##*/}/with-drops
    # The second start has to find the drops in the log.
    for _ in 1 2; do
        open with-drops
        { counts keys 45 && counts tombstones 0; } || fail "$subject has other keys than were left" "$folder/out"
        stop "$pid"
        rm -f "$data"/with-drops/store/*.checkpoint
    done

    subject=${release##*/}/with-claim
    open with-claim --secret-file "$data/claims/secret"
    removal=(trigger mailer --table orders --remove --tls-ca "$data/claims/ca.pem" --token-file)
    "$toystore" "${removal[@]}" "$data/claims/reader" >"$folder/out" 2>&1
    grep -q 'the token creator has created' "$folder/out" || fail "$subject has lost a trigger's creator" "$folder/out"
    run "${removal[@]}" "$data/claims/creator"
    stop "$pid"
    echo "its dropped keys stay away, and its trigger belongs to its creator"
done

# Objects of format 2, the flag in the identity, and a manifest of version 2.
data=$(mktemp -d -p "$folder")
tar -xzf "$root/Tests/EarlierReleases/registers.tar.gz" -C "$data" || exit 1
prints() {
    run "${@:2}"
    grep -qE "$1" "$folder/out" || fail "$subject: ${*:2} does not print $1" "$folder/out"
}
# goes_on NUMBER: checks that the lock is held, and that the counter reaches this number next.
goes_on() {
    prints '^holder$' get lock
    prints "^$1\$" increment counter
    prints ': deleted$' explain released
}
subject=registers/killed
for number in 4 5; do
    open killed
    prints '^killed .* yes ' explain lock
    goes_on "$number"
    stop "$pid"
done
subject=registers/backup
open restored
run restore "$data/backup"
goes_on 4
stop "$pid"
echo "a data directory and a backup with registers are read whole"

# A membership that names lost partitions. The status also lists the removed member.
data=$(mktemp -d -p "$folder") subject=lost-partitions
tar -xzf "$root/Tests/EarlierReleases/lost-partitions.tar.gz" -C "$data" || exit 1
open with-loss
counts keys '0 11' || fail "$subject has lost further keys" "$folder/out"
grep -q 'the data of 7 partitions was lost' "$folder/out" || fail "$subject has forgotten its loss" "$folder/out"
run repair --accept-loss
stop "$pid"
open with-loss
run status --check
stop "$pid"
echo "a data directory remembers its lost partitions until that is accepted"

# The file `claim`, of a first node that has started without its disk.
data=$(mktemp -d -p "$folder") subject=claimed-node
tar -xzf "$root/Tests/EarlierReleases/claimed-node.tar.gz" -C "$data" || exit 1
open claimed
[[ $(resp 7402 'GET key') == -REFUSED*'as the member n1 '* ]] || fail "$subject has forgotten the claim"
stop "$pid"
echo "a data directory remembers that another cluster has called its node"

# A manifest of version 4.
data=$(mktemp -d -p "$folder") subject=torn-backup
tar -xzf "$root/Tests/EarlierReleases/torn-backup.tar.gz" -C "$data" || exit 1
open restored --timeout 30s
run restore "$data/torn" --table left --as copy --json
grep -q '"oneInstant" : false' "$folder/out" || fail "$subject passes for one instant" "$folder/out"
prints '"balance":\{"N":"100"\}' export - --table copy
stop "$pid"
echo "a backup remembers that its tables are not of one instant"

# A point's manifest and a standby's record that name a site.
data=$(mktemp -d -p "$folder") subject=lacked-site
tar -xzf "$root/Tests/EarlierReleases/lacked-site.tar.gz" -C "$data" || exit 1
prints 'may lack local writes of the site west' archive "$data/archive"
open standby
prints 'may lack local writes of the site west' promote --no-archive
prints '^milk$' get cart
stop "$pid"
echo "an archive and a standby remember the site that their point lacks"

# The file `access` of format 1. Tokens do not depend on the secret, so any will do.
data=$(mktemp -d -p "$folder")
tar -xzf "$root/Tests/EarlierReleases/access.tar.gz" -C "$data" || exit 1
export TOYSTORE_SECRET_FILE=$data/secret TOYSTORE_TLS_CA=$data/ca.pem
run secret "$TOYSTORE_SECRET_FILE"
run ca && cp "$folder/out" "$TOYSTORE_TLS_CA"
for directory in secured restored; do
    subject=access/$directory
    open "$directory"
    [[ $directory == restored ]] && run restore "$data/backup"
    prints '^milk$' get cart/7 --token-file "$data/shop"
    prints '^shop .* read cart/…$' token list
    prints '^TLS is required' security
    "$toystore" status --token-file "$data/gone" >"$folder/out" 2>&1
    grep -q 'was revoked' "$folder/out" || fail "$subject has lost a revocation" "$folder/out"
    stop "$pid"
done
echo "a data directory and a backup with tokens are read whole"
