#!/usr/bin/env bash
# runs: release
# The disk of one of three nodes hangs. It is not ready, the status names it, and keys, databases and tables can be
# written at every node. It returns when its disk answers. If all disks are slow, all nodes stay ready.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
require_packages jq python3 || exit 1
library=$(dirname "${BASH_SOURCE[0]}")/lib
clang -O2 -shared -fPIC -o "$folder/slow.so" "$library/slow-syncs.c" || fail "the library does not build"

with_atomic_port=1
start_cluster 3 0
for index in 1 2 3; do
    stop_node "$index"
    LD_PRELOAD=$folder/slow.so SYNC_DELAY=$folder/delay$index restart "$index"
    says "n$index" '^ready ' 60
done
settle

# write_at INDEX SECONDS: succeeds if all writes do.
write_at() {
    python3 "$library/write_everywhere.py" "${ports[$1]}" "$2" | tee "$folder/figures" |
        jq -ne 'input | .keys_failed + .databases_failed + .tables_failed == 0' >/dev/null
}
is_ready() { curl -sf "$(url "$1" /readyz)" >/dev/null; }

write_at 1 0 || fail "a healthy cluster fails writes" "$folder/figures"
truncate -s 1G "$folder/delay3"
write_at 1 0
says n3 "the disk of this node hangs" 60
is_ready 3 && fail "a node whose disk hangs is ready"
"$toystore" status --check >"$folder/status" 2>&1 && fail "the check passes" "$folder/status"
grep -qE "n3 is passed over|disk of n3 hangs" "$folder/status" || fail "the status lacks the disk" "$folder/status"
"$toystore" wait --at-most 1s >"$folder/wait" 2>&1 && fail "the wait ends although n3 is not ready" "$folder/wait"
for index in 1 2 3; do write_at "$index" 1 || fail "writes fail at n$index" "$folder/figures"; done

truncate -s 0 "$folder/delay3"
says n3 "has recovered" 60
for index in 1 2 3; do eventually is_ready "$index"; done

truncate -s 200 "$folder"/delay{1,2,3}
write_at 1 4
for index in 1 2 3; do is_ready "$index" || fail "n$index is not ready, although all disks are slow"; done
