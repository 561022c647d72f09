#!/usr/bin/env bash
# runs: release
# Nine nodes are at three sites. Without a local quorum of one, a backup, an export and the restore points name that
# site, and so does whatever reads them later. Restore points go on while the whole site is down.
# shellcheck source=Tests/BlackBox/lib/archive.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/archive.sh"
toystore=${node_program%-node}
zones=('' east east east north north north west west west)
lack='may lack local writes of the site west,'

at_site() {
    restart "$1" --event-loops 1 --zone "${zones[$1]}" --replicas 9 --expect 9 --seed "127.0.0.1:${ports[1]}" \
        --archive archive --archive-every 1s
}
for index in {1..9}; do new_port && ports[index]=$port; done
for index in {1..9}; do at_site "$index"; done
for index in {1..9}; do says "n$index" '^ready ' 120; done
export TOYSTORE_NODE=127.0.0.1:${ports[1]}
succeeds "$toystore" wait --members 9 --at-most 120s
succeeds "$toystore" put early 1

stop_node 4 && stop_node 7
succeeds "$toystore" backup whole
succeeds "$toystore" export whole.jsonl
await_point
eventually holds '.lackedSites == null' archive
echo "copies do without one member of each site"

stop_node 8
refused 1 "$lack" "$toystore" backup lacking
refused 1 'earlier backup in the directory is kept' "$toystore" backup whole
holds '.partitions.lackedSites == null' "$toystore" backup whole --verify >out || fail "a whole backup was replaced" out
holds '.partitions.lackedSites == ["west"]' "$toystore" backup whole --partial >out || fail "--partial fails" out
prints "$lack" "$toystore" backup lacking --verify
refused 1 "$lack" "$toystore" export lacking.jsonl
refused 1 "$lack" "$toystore" export lacking.jsonl --resume
echo "a backup and an export name the site that they lack"

stop_node 9
eventually "$toystore" put late 2
await_point
prints "$lack" archive
eventually reports "$lack"
cp -a archive earlier
echo "restore points go on, and name the site"

for index in 4 7 8 9; do at_site "$index"; done
eventually "$toystore" wait --archive --at-most 20s
eventually holds '.lackedSites == null' archive
eventually "$toystore" status --check
echo "the next point after its return has the site"
kill_now "${pids[@]}"

index=10
for reader in 'restore lacking' 'import lacking.jsonl' 'restore earlier'; do
    serve $((++index))
    # shellcheck disable=SC2086
    at "$index" refused 0 "$lack" "$toystore" $reader
    stop_node "$index"
done
serve 10
at 10 background follower "$toystore" restore earlier --follow
eventually holds ".standby.point >= $point" at 10 "$toystore" status
at 10 refused 0 "$lack" "$toystore" promote
at 10 prints '^2$' "$toystore" get late
echo "a restore, an import and a promotion say so too"
