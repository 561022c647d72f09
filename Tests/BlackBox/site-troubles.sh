#!/usr/bin/env bash
# runs: alone
# Six nodes at two sites, with local quorums. After a cut, the link carries at most three compressed copies of what was
# missed. A key with an atomic write does not grow. The slow clocks of one site set nobody's time, and fail the check. A
# full site acknowledges no write that it does not read.
#
#   site-troubles.sh [CASE…]      the cases are backlog, register, clocks and full
lib=$(dirname "${BASH_SOURCE[0]}")/lib
# The namespace has no network from which to install the client.
bash -c 'source "$0/redis.sh" && require_libraries && require_packages faketime' "$lib" || exit 1
# shellcheck source=Tests/BlackBox/lib/namespace.sh
source "$lib/namespace.sh"
# shellcheck source=Tests/BlackBox/lib/redis.sh
source "$lib/redis.sh"
# shellcheck source=Tests/BlackBox/lib/sites.sh
source "$root/Tests/BlackBox/lib/sites.sh"
trap 'umount -lq "$folder"/n[456]; clean_up' EXIT
toystore=${node_program%-node}
cd "$folder" || exit 1

trouble() { "$venv/bin/python" -B "$root/Tests/BlackBox/sites/troubles.py" "$@" || fail "the step \"$*\" has failed"; }
link_bytes() { { echo count >&0 && head -n 1; } <>"/dev/tcp/${control/://}"; }

backlog() {
    local missed before carried
    tell_link cut
    step reachable east 3
    missed=$(trouble write_pages) || exit 1
    before=$(link_bytes)
    tell_link heal
    eventually "$toystore" status --check
    carried=$(($(link_bytes) - before))
    echo "the link has carried $carried bytes for $missed"
    trouble has_pages
    ((carried <= 3 * missed)) || fail "the link carries more than three copies of what was missed"
}

register() { trouble keep_writing_register; }

blames_west() {
    [[ $("$toystore" status 2>&1 | grep -o 'the clock of n[0-9]' | sort | cut -d ' ' -f 4 | xargs) == 'n4 n5 n6' ]]
}

clocks() {
    trouble write_brief_values
    echo -3600 >clock
    eventually bash -c "'$toystore' status --check 2>&1 | grep 'half of the clocks disagree'"
    eventually blames_west
    trouble write_beside_slow_clocks
    echo +0 >clock
    eventually "$toystore" status --check
    trouble has_fresh_values
}

full() {
    local index
    trouble write_old_values
    for index in 4 5 6; do fallocate -l $(($(df -B1 --output=avail "n$index" | tail -n 1) - (1 << 20))) "n$index/filler"; done
    trouble write_at_full_site
    rm n[456]/filler
    eventually trouble write_old_values
}

for name in n4 n5 n6; do
    mkdir "$name"
    mount -t tmpfs -o size=256m none "$name" || fail "no tmpfs can be mounted"
done
echo +0 >clock
start_at_site() {
    local library=''
    [[ ${zones[$1]} == west ]] && library=$(ls /usr/lib/*/faketime/libfaketimeMT.so.1)
    FAKETIME_TIMESTAMP_FILE=$folder/clock FAKETIME_CACHE_DURATION=1 FAKETIME_DONT_FAKE_MONOTONIC=1 DONT_FAKE_MONOTONIC=1 \
        LD_PRELOAD=$library start_proxied "$@" --zone "${zones[$1]}" "${site_options[@]}"
}
start_sites 80 --read local --write local --partitions 64 --timeout 20s
(($#)) || set -- backlog register clocks full
for case in "$@"; do
    "$case"
    echo "$case passes"
done
