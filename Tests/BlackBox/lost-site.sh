#!/usr/bin/env bash
# runs: release
# One of two sites loses its three nodes and their disks. The other goes on, and three new nodes take the places of the
# lost ones, by the steps of the guide. Then both sites have all data, and what needs a majority works again.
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

for index in 4 5 6; do start_at_site "$index" --replace "n$index"; done
for index in 4 5 6; do says "n$index" '^ready ' 120; done
"$toystore" wait --at-most 120s >out 2>&1 || fail "the new members do not get their data" out
eventually "$toystore" status --check
grep -q ': 6 members,' out || fail "the lost members remain" out

step arrived before
step arrived alone east
step majority_serves 2
step serve after
step coordinated_locally after
echo "a lost site is replaced, and has all data again"
