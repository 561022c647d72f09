#!/usr/bin/env bash
# runs: release
# Runs and soaks are ended with SIGINT while a node is paused: in the sandbox, and on loopback addresses. They end in
# order and soon, and leave no process, interface, mount, namespace or file.
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
source "$(dirname "${BASH_SOURCE[0]}")/lib/traces.sh"
if ((EUID != 0)); then
    echo "skipped: only root can create the sandbox"
    exit 0
fi
require_packages iproute2 || exit 1
teardown=$(dirname "$node_program")/toystore-teardown
[[ -x $teardown ]] || fail "there is no $teardown: build it first (swift build --product toystore-teardown)"

mkdir "$folder/temporary"
export TMPDIR=$folder/temporary
options=(--nodes 3 --seconds 60 --nemeses pause)

# interrupt WHAT LOG COMMAND…: starts a command, ends it with SIGINT once a node is paused, and looks for what is left.
# Its exit code is in `status`.
interrupt() {
    local what=$1 log=$2 before deadline
    before=$(traces)
    # With a process group of its own, SIGINT is not ignored.
    set -m
    "${@:3}" >"$folder/output.log" 2>"$log" </dev/null &
    pid=$!
    set +m
    started+=("$pid")
    deadline=$((SECONDS + 60))
    until pause_has_begun; do
        ((SECONDS <= deadline)) && kill -0 "$pid" 2>/dev/null || fail "$what: no node is paused" "$log"
        sleep 0.1
    done
    kill -INT "$pid"
    ends "$pid" 20
    pgrep -af "$TMPDIR" >"$folder/left" && fail "$what: processes are left" "$folder/left"
    [[ $(traces) == "$before" ]] || fail "$what: something is left: $(diff <(echo "$before") <(traces))"
    [[ -z $(ls "$TMPDIR") ]] || fail "$what: files are left: $(ls "$TMPDIR")"
    echo "nothing is left of $what"
}

# pause_has_begun: whether a node stands still.
pause_has_begun() {
    local each
    for each in $(pgrep -f "$TMPDIR"); do
        grep -q '^State:.T' "/proc/$each/status" 2>/dev/null && return
    done
    return 1
}

interrupt "a run in the sandbox" "$folder/progress.log" "$teardown" run --seed 1 "${options[@]}"
((status == 3)) && grep -q 'has not reached its end' "$folder/output.log" ||
    fail "an interrupted run ends with $status" "$folder/output.log"

# Without its device there is no sandbox.
interrupt "a run on loopback addresses" "$folder/progress.log" unshare --mount sh -c \
    'mount --bind /dev/null /dev/net/tun; exec "$0" "$@"' "$teardown" run --seed 1 "${options[@]}"
grep -q 'loopback addresses' "$folder/progress.log" || fail "the run had a sandbox" "$folder/progress.log"

interrupt "a soak" "$folder/progress.log" "$teardown" soak --hours 1 --first-seed 1 "${options[@]}" \
    --failures "$folder/failures"
((status == 0)) && [[ ! -s $folder/failures ]] || fail "an interrupted soak ends with $status" "$folder/failures"
[[ -z $(ls "$folder"/failures.* 2>/dev/null) ]] || fail "an interrupted soak leaves a record"
