#!/usr/bin/env bash
# runs: ci
# Exports and backups have every item of a table, and backups its definition. An import names a bad line. A restore
# neither merges nor revives a table, and one that is interrupted leaves no table. It changes the number of shards.
# shellcheck source=Tests/BlackBox/lib/tables.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/tables.sh"
require_aws_clients
client=("$venv/bin/python" "$root/Tests/BlackBox/tables/copies.py")
# A cluster that has reaped would refuse the whole restore.
export TOYSTORE_TIMEOUT=30s TOYSTORE_REAP_EVERY=1h

new_port
other_port=$port
start other --port "$port" --data-dir other --partitions 16 --table-shards 1
cluster_options+=(--table-shards 128)
start_cluster 2 0
says other '^ready ' 60
other() { "$toystore" "$@" --node "127.0.0.1:$other_port"; }
use_tables "${ports[2]}"
prints '^there are no tables$' "$toystore" tables
succeeds "${client[@]}" fill
succeeds "${client[@]}" show orders large empty
mv out original
prints '^orders +p, s +40 .* ends +local, global$' "$toystore" tables
prints '"items" : 40' "$toystore" tables --json
prints '"shards" : 128' "$toystore" tables --json
prints '^exported 40 items$' "$toystore" export --table orders orders.gz
refused 2 exists "$toystore" export --table orders orders.gz
refused 1 'there is no table absent' "$toystore" export --table absent absent
refused 1 'leaves out the table orders' "$toystore" export whole.jsonl
succeeds "$toystore" export keys.jsonl --prefix ''
prints '^the tables and databases are of one instant$' "$toystore" backup backup
files=(backup/segments/table-*)
prints '^table large has 6 items' "$toystore" backup backup
# The files of unchanged tables stay.
succeeds ls "${files[@]}"
files=(backup/segments/table-*)
((${#files[@]} == 3)) || fail "the files of the earlier backup are left"
(($(cat backup/segments/*.log | wc -c) < 100000)) || fail "the backup has the pages of the tables"
succeeds "${client[@]}" delete large
refused 1 'large was left alone, because deleted items could return' "$toystore" restore backup
refused 0 'large was left alone' "$toystore" restore backup --as-writes ''
refused 1 'does not have the table absent' "$toystore" restore backup --table large --table absent
kill_now "${pids[@]}"

use_tables "$other_port"
# suspends NAME: begins to restore the large table under a name, and stops that process, whose ID is in `pid`.
suspends() {
    "$toystore" restore backup --table large --as "$1" --rate 128KiB --node "127.0.0.1:$other_port" >"$1.log" 2>&1 &
    pid=$!
    started+=("$pid")
    eventually grep 'restoring table' "$1.log"
    kill -STOP "$pid"
}
suspends large
kill_now "$pid"
prints '^there are no tables$' other tables
# The application has created one table, and a restore of release 0.5 has left a fragment of another.
succeeds "${client[@]}" add orders
succeeds "${client[@]}" begin large
prints 'restore of large is incomplete' other tables
refused 1 'large is incomplete' other export --table large -
refused 1 'large is incomplete' other backup second
prints 'lacks these tables: large' other backup second --partial
refused 1 'orders was left alone, because it exists' other restore backup
grep -q '^table large was restored with 6 items' out || fail "the fragment stays" out
refused 2 'empty has deletion protection' other restore backup --table empty --table orders --replace
grep -q '^table orders was restored' out || fail "one table has stopped the next" out
succeeds other restore backup
succeeds "${client[@]}" show orders large empty
diff original out | cut -c -200 || fail "the restored tables differ"
prints '^The tables share 1 shard\.$' other tables
has_one_shard() { other status | grep 'share 1 shard'; }
eventually has_one_shard

succeeds "${client[@]}" delete orders
refused 1 'orders was left alone, because it was restored and deleted' other restore backup
prints 'orders was restored' other restore backup --revive
item() { echo "{\"Item\":{\"p\":{\"S\":\"new\"},\"s\":{\"N\":\"$1\"},\"v\":{\"N\":\"${2-0}\"}}}"; }
# has TABLE FILE: fails unless a table of the other cluster has exactly the items of an export.
has() { cmp <(other export --table "$1" - 2>/dev/null | sort) <(gzip -dcf "$2" | sort) || fail "$1 differs from $2"; }
succeeds other import --table orders - < <(item 1)
refused 2 'because it exists' other restore backup --table orders
succeeds other restore backup --table orders --replace
has orders orders.gz
refused 2 'exactly one' other restore backup --table orders --table large --as former
prints 'time to live of former is off' other restore backup --table orders --as former
has former orders.gz
prints '^former +p, s +40 .*B +- +local, global$' other tables

import() { other import --table copy "$@"; }
refused 1 'there is no table copy' import orders.gz
# A table that is created during a restore stays.
suspends copy
succeeds "${client[@]}" add copy
kill -CONT "$pid"
says copy 'left alone, because it exists' 120
item 1 3 | gzip | cat orders.gz - >members.gz
prints '^imported 41 items$' import members.gz
# The last line of a key wins.
succeeds import - < <(item 1 1 && item 1.0 2 && item 1 3 && gzip -dc orders.gz)
has copy members.gz
refused 2 'item in line 3 .*--skip 2' import - < <(item 2 && echo && item x && item 3)
refused 2 'line 2 .* not one complete JSON' import - < <(item 2 && item 3 | cut -c -30)
prints '^imported 1 item$' import --skip 1 - < <(item x && item 3)
refused 1 'ends within its gzip' import - < <(head -c -4 orders.gz)
refused 1 'something else after it' import - < <(cat orders.gz && item 4)
refused 1 'is empty' import - < <(:)
refused 2 'with --table' other import - < <(item 1)

# A table from another backup does not complete a recovery.
succeeds other restore second --table orders --replace
refused 1 '^toystore: table orders was left alone' other restore backup

succeeds "$toystore" backup backup --verify
printf damage | dd of="${files[0]}" bs=1 seek=100 conv=notrunc status=none
refused 1 'table-.*checksum' "$toystore" backup backup --verify
refused 1 'nothing was restored' other restore backup --revive
refused 1 'its file in the backup is damaged' other restore backup --revive --accept-damage

succeeds tar xf "$root/Tests/EarlierReleases/table-backup.tar.gz"
succeeds other restore earlier --table orders --replace
has orders orders.gz
prints '^orders +p, s +40 .* ends +local, global$' other tables
succeeds tar xf "$root/Tests/EarlierReleases/table-data-directory.tar.gz"
new_port
other_port=$port
start rows --port "$port" --data-dir rows --table-shards 2
says rows '^ready ' 60
has orders orders.gz
prints '^orders +p, s +40 .* ends +local, global$' other tables
prints 'share 64 shards' other tables
says rows 'table-shards 2 has no effect.* at 64' 10
refused 1 '^toystore: the backup lacks these tables: large' other restore second --revive

succeeds tar xf "$root/Tests/EarlierReleases/table-shards.tar.gz"
new_port
other_port=$port
start stacks --port "$port" --data-dir stacks
says stacks '^ready ' 60
for key in {0..149}; do
    printf '{"Item":{"g":{"S":"g%d"},"p":{"S":"%d"},"v":{"S":"%01000d"}}}\n' "$key" "$key" "$key"
done >stacked
has stacked stacked
prints 'share 2 shards' other tables
use_tables "$other_port"
prints '"Count": 150' dynamodb scan --table-name stacked --index-name index0 --select COUNT
echo "tables are exported, imported, backed up and restored"
