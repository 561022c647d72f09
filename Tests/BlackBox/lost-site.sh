#!/usr/bin/env bash
# runs: alone
# One of two sites loses its three nodes and their disks. The other goes on. Once the lost members are removed, what
# needs a majority works again, and three new nodes get all data. These are the steps of the guide.
# shellcheck source=Tests/BlackBox/lib/redis.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/redis.sh"
# shellcheck source=Tests/BlackBox/lib/sites.sh
source "$root/Tests/BlackBox/lib/sites.sh"
require_libraries || exit 1
toystore=${node_program%-node}
cd "$folder" || exit 1

with_atomic_port=1
start_sites 80 --read local --write local --partitions 64 --timeout 20s
step serve before
step prepare
step arrived before

kill_now "${pids[@]:4:3}"
rm -r n4 n5 n6
step reachable east 3
step serve alone east

"$toystore" remove n4 n5 n6 --force fewer-copies --force fewer-zones >out 2>&1 || fail "the site is not removed" out
grep -q 'local writes that have not reached another site are lost' out || fail "the removal does not warn" out
step majority_serves 2 east

for index in 4 5 6; do start_at_site "$index"; done
"$toystore" wait --members 6 --at-most 120s >out 2>&1 || fail "the new members do not get their data" out
eventually "$toystore" status --check

step arrived before
step arrived alone east
step majority_serves 3
step serve after
step coordinated_locally after
echo "a lost site is replaced, and has all data again"
