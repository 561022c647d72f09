#!/usr/bin/env bash
# runs: alone
# Six nodes at two sites, 80 ms apart, with local quorums. Each site serves plain keys and Flask's sessions without the
# link, also after restarts, and refuses what needs a majority. After the cut, the sites agree, and have lost no write.
# A site with most of the members does not evict the other.
# shellcheck source=Tests/BlackBox/lib/redis.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/redis.sh"
# shellcheck source=Tests/BlackBox/lib/sites.sh
source "$root/Tests/BlackBox/lib/sites.sh"
require_libraries || exit 1
toystore=${node_program%-node}
cd "$folder" || exit 1

sessions() { "$venv/bin/python" -B "$root/Tests/BlackBox/sites/sessions.py" "$1" || fail "sessions fail $1 the cut"; }

timeout=20
with_atomic_port=1
start_sites 80 --read local --write local --partitions 64 --timeout "${timeout}s" --evict-after 5s
step serve healthy
step coordinated_locally healthy

# All members count as alive, but a request that waits for the other site fails.
tell_link stall
step serve stalled
status=$(curl -s -m 60 -o out -w '%{http_code}' -X PUT -d value \
    "http://127.0.1.1:$((ports[1] + 1))/v1/kv/usual?w=quorum&sloppy=false&timeout=1s")
[[ $status == 50[34] ]] || fail "a usual quorum does not need the link: $status" out
tell_link heal
eventually "$toystore" status --check
step arrived healthy
step arrived stalled
echo "no local request waits for the link"

step prepare
sessions before
tell_link cut
step reachable east 3
step reachable west 3
step serve cut
step diverge
sessions during
step majority_refuses "$timeout"
for view in 0:west 3:east; do
    "$toystore" status --node "${nodes[${view%:*}]}" >out 2>&1
    (($(grep -c "the site ${view#*:} cannot be reached" out) == 1)) || fail "the status does not name the site once" out
done
kill_now "${pids[2]}"
stop_node 4
for index in 2 4; do start_at_site "$index"; done
for index in 2 4; do says "n$index" '^ready ' 60; done
step serve restarted
echo "both sites serve during a cut"

tell_link heal
step arrived cut
step arrived restarted
step converged
sessions after
eventually "$toystore" status --check
step majority_serves 2
echo "the sites agree after the cut"

# With only six members, none could be evicted anyway.
start_at_site 7
eventually "$toystore" wait --members 7 --at-most 60s
tell_link cut
step reachable east 4
step reachable west 3
# Four times --evict-after.
sleep 20
step serve unequal
tell_link heal
step reachable east 7
step arrived unequal
eventually "$toystore" status --check
grep -q ': 7 members' out || fail "a member was evicted" out
echo "four members do not evict the three of the other site"
