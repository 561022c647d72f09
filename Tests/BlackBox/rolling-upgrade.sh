#!/usr/bin/env bash
# runs: release
# Three nodes of release 0.3 are upgraded one after another, while clients put, delete and get at all of them. No
# acknowledged write is lost, nothing that was replaced comes back, and each release's command line works with the
# other's nodes. Atomic operations begin with the last upgrade, and from then on keep the old release out. Until
# then, the atomic Redis port names the members to upgrade.
#
# The release is built from the history of the repository, which takes minutes. OLD_PROGRAMS can name a folder that
# already has its toystore-node and toystore. With RELEASE=0.4, the nodes are of that release.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
source "$root/tools/lib/install.sh"
require_packages python3 curl || exit 1
version=${RELEASE:-0.3}
# shellcheck source=Tests/BlackBox/lib/earlier.sh
source "$root/Tests/BlackBox/lib/earlier.sh"

# Tombstones are reaped and copies are compared while the releases are mixed.
export TOYSTORE_REAP_EVERY=2s TOYSTORE_COMPARE_EVERY=10s
node_program=$old/toystore-node
# The release has no --event-loops.
cluster_options=()
start_cluster 3 0
: >"$folder/load.log"
python3 "$root/Tests/BlackBox/rolling-upgrade/load.py" "${ports[@]}" >>"$folder/load.log" 2>&1 &
load=$!
started+=("$load")

writes() { grep -cx "served by ${ports[$1]}" "$folder/load.log"; }
# serves INDEX…: waits until each of these nodes has acknowledged some more writes.
serves() {
    local index goals=() deadline=$((SECONDS + 300))
    for index in "$@"; do goals[index]=$(($(writes "$index") + 50)); done
    for index in "$@"; do
        until (($(writes "$index") >= goals[index])); do
            kill -0 "$load" 2>/dev/null || fail "a client has seen a wrong result" "$folder/load.log"
            ((SECONDS <= deadline)) || fail "n$index does not take writes" "$folder/n$index.log"
            sleep 0.5
        done
    done
}

# refuses PATTERN COMMAND…: checks that a command fails, and says why.
refuses() {
    if "${@:2}" >"$folder/out" 2>&1 </dev/null || ! grep -qE "$1" "$folder/out"; then
        fail "${*:2} is not refused with \"$1\"" "$folder/out"
    fi
}

serves 1 2 3
node_program=$new/toystore-node
for index in 1 2 3; do
    kill -TERM "${pids[index]}"
    ends "${pids[index]}" 60
    ((status == 0)) || fail "n$index has ended with $status" "$folder/n$index.log"
    # The others keep hints for it.
    serves $((index % 3 + 1))
    with_atomic_port=1 start "n$index" --port "${ports[index]}" --data-dir "$folder/n$index"
    pids[index]=$pid
    says "n$index" '^ready ' 60
    settle
    serves 1 2 3
    for programs in "$old" "$new"; do
        for port in "${ports[@]}"; do eventually "$programs/toystore" status --check --node "127.0.0.1:$port"; done
    done
    if ((index < 3)); then
        names=('' 'n2, n3 run' 'n3 runs')
        for command in 'RPUSH jobs early' 'LLEN jobs' 'BLPOP jobs 0' 'PUBLISH news early'; do
            reply=$(resp $((ports[index] + 3)) "$command")
            [[ $reply == -*" ${names[index]} "*upgrade* ]] || fail "a mixed cluster answers $command with $reply"
        done
    fi
    if [[ $version == 0.3 ]]; then
        ((index == 3)) || refuses 'n3 runs? .* upgrade (it|them) first' "$new/toystore" increment counter
        continue
    fi
    # Each key has another coordinator, so programs run at nodes of both releases.
    for port in "${ports[@]}"; do resp $((port + 2)) "HINCRBY hash"{1..8}" field 1" >"$folder/out"; done
    [[ $(<"$folder/out") =~ ^(:$((3 * index)) ?){8}$ ]] || fail "the releases disagree about a hash" "$folder/out"
    "$new/toystore" status --node "127.0.0.1:${ports[1]}" >"$folder/out"
    (($(grep -c " $version\.0" "$folder/out") == 3 - index)) || fail "the status has wrong releases" "$folder/out"
done

kill -TERM "$load"
ends "$load" 300
((status == 0)) || fail "a client has seen a wrong result" "$folder/load.log"
eventually "$new/toystore" repair --now --check
echo "a rolling upgrade from $release: $(tail -n 1 "$folder/load.log")"
if [[ $version != 0.3 ]]; then
    # Not after release 0.3, because the steps below need a cluster without registers.
    for index in 1 2 3; do
        reply=$(resp $((ports[index] + 3)) 'RPUSH jobs late')
        [[ $reply == ":$index" ]] || fail "the atomic port of the upgraded n$index answers $reply"
    done
    exit 0
fi

# Without registers, the old release still joins, and reads the new one's backups.
eventually "$new/toystore" backup "$folder/backup"
eventually "$old/toystore" backup "$folder/backup" --verify
new_port
ports[4]=$port
node_program=$old/toystore-node restart 4 --seed "$TOYSTORE_NODE"
says n4 '^ready ' 120
settle
stop_node 4
restart 4
says n4 '^ready ' 60
settle

# n4 misses the first register, so its store allows a downgrade.
for key in counter{1..100}; do "$new/toystore" locate "$key" | grep -q ' 1 n4 ' && break; done
eventually "$new/toystore" put "$key" 1 --w all
stop_node 4
eventually "$new/toystore" increment "$key"
for number in {1..20}; do eventually "$new/toystore" increment "other$number"; done
reason='the cluster has used atomic operations'
node_program=$old/toystore-node restart 4
says n4 "$reason" 60
says n1 "$reason" 90
[[ $("$new/toystore" increment "$key") == 3 ]] || fail "a downgraded member stops increments" "$folder/n1.log"
stop_node 4
restart 4
says n4 '^ready ' 60
eventually "$new/toystore" repair --now --check
[[ $("$old/toystore" get "$key" --r all) == 3 ]] || fail "a downgrade has changed a counter" "$folder/n4.log"
eventually "$old/toystore" explain "$key"

new_port
node_program=$old/toystore-node start n5 --port "$port" --data-dir "$folder/n5" --seed "$TOYSTORE_NODE"
says n5 "$reason" 60
kill_now "$pid"
refuses 'the backup needs a later toystore' "$old/toystore" backup "$folder/backup"
eventually "$new/toystore" backup "$folder/backup"
refuses 'a later release of toystore has written the backup' "$old/toystore" restore "$folder/backup"
stop_node 1
refuses 'identity has invalid content' timeout 60 "$old/toystore-node" --port "${ports[1]}" --data-dir "$folder/n1"
echo "once the cluster has registers, $release cannot join it, return to it, or read its backups"
