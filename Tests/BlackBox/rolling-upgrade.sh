#!/usr/bin/env bash
# runs: release
# Three nodes of the last release are upgraded one after another, while clients put, delete and get at all of them. No
# acknowledged write is lost, nothing that was replaced comes back, and each release's command line works with the
# other's nodes.
#
# The release is built from the history of the repository, which takes minutes. OLD_PROGRAMS can name a folder that
# already has its toystore-node and toystore.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
source "$root/tools/lib/install.sh"
require_packages python3 curl || exit 1
release=81936e34
new=$(dirname "$node_program")
old=${OLD_PROGRAMS:-$folder/release/.build/debug}

if [[ -z ${OLD_PROGRAMS-} ]]; then
    mkdir "$folder/release"
    git -C "$root" archive "$release" | tar -x -C "$folder/release" ||
        fail "this clone lacks the commit $release: run git fetch --unshallow, or set OLD_PROGRAMS"
    for product in toystore-node toystore; do
        swift build --package-path "$folder/release" -debug-info-format none --product "$product" \
            >"$folder/build.log" 2>&1 || fail "$product of $release does not build" "$folder/build.log"
    done
fi
[[ -x $old/toystore-node && -x $old/toystore ]] || fail "$old lacks toystore-node or toystore"
cmp -s "$old/toystore-node" "$new/toystore-node" && fail "$old has the programs of this build"

# Tombstones are reaped and copies are compared while the releases are mixed.
export TOYSTORE_REAP_EVERY=2s TOYSTORE_COMPARE_EVERY=10s
node_program=$old/toystore-node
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

serves 1 2 3
node_program=$new/toystore-node
for index in 1 2 3; do
    kill -TERM "${pids[index]}"
    ends "${pids[index]}" 60
    ((status == 0)) || fail "n$index has ended with $status" "$folder/n$index.log"
    # The others keep hints for it.
    serves $((index % 3 + 1))
    start "n$index" --port "${ports[index]}" --data-dir "$folder/n$index"
    pids[index]=$pid
    says "n$index" '^ready ' 60
    settle
    serves 1 2 3
    for programs in "$old" "$new"; do
        for port in "${ports[@]}"; do eventually "$programs/toystore" status --check --node "127.0.0.1:$port"; done
    done
done

kill -TERM "$load"
ends "$load" 300
((status == 0)) || fail "a client has seen a wrong result" "$folder/load.log"
eventually "$new/toystore" repair --now --check
echo "a rolling upgrade from $release: $(tail -n 1 "$folder/load.log")"
