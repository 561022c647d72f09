#!/usr/bin/env bash
# runs: release
# The network of Teardown, with real sockets in a sandbox: packets pass, and each rule works and can be taken back. Then
# a program with a network is killed with -9: none of its processes, interfaces, mounts or namespaces is left. A SIGTERM
# reaches the program inside.
set -uo pipefail
source "$(dirname "${BASH_SOURCE[0]}")/../../tools/lib/install.sh"
source "$(dirname "${BASH_SOURCE[0]}")/lib/traces.sh"
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd) || exit 1
require_packages iproute2 || exit 1

tests=$root/.build/tls/debug/toystorePackageTests.xctest
if [[ ! -x $tests ]]; then
    echo "there is no $tests: run tools/test --filter teardown-network" >&2
    exit 1
fi
folder=$(mktemp -d)
# The processes of a sandbox that may be running: `unshare` and process 1.
outer= first=
trap '[[ -n $outer ]] && kill -KILL "$outer" $first 2>/dev/null; rm -rf "$folder"' EXIT
trap 'exit 130' INT TERM

fail() {
    echo "FAILED: $1" >&2
    tail -n 40 "$folder/log" | sed 's/^/    /' >&2
    exit 1
}

if ! TOYSTORE_TEST_SANDBOX=tests timeout -k 10 300 "$tests" --testing-library swift-testing \
    --filter '^TeardownTests\.(SandboxTests|SwitchedNetworkTests)' >"$folder/log" 2>&1 </dev/null; then
    fail "the tests in the sandbox failed"
fi
grep -q 'swap their addresses.* passed' "$folder/log" || fail "the tests did not run in the sandbox"

# start_waiting: starts a program that waits in the sandbox. `inside` gets the process on its host.
start_waiting() {
    : >"$folder/log"
    first=
    TOYSTORE_TEST_SANDBOX=waits "$tests" --testing-library swift-testing --filter '^TeardownTests\.SandboxTests' \
        >"$folder/log" 2>&1 </dev/null &
    outer=$!
    local deadline=$((SECONDS + 60))
    until grep -q '^waiting' "$folder/log"; do
        ((SECONDS <= deadline)) && kill -0 "$outer" 2>/dev/null || fail "no program waits in the sandbox"
        sleep 0.05
    done
    first=$(cat "/proc/$outer/task/$outer/children")
    first=${first%% *}
    inside=$(cat "/proc/$first"/task/*/children)
    inside=${inside%% *}
    [[ -n $inside && $(readlink "/proc/$inside/ns/net") != $(readlink "/proc/$first/ns/net") ]] ||
        fail "the process on the host has no network namespace of its own"
    [[ $(readlink "/proc/$first/ns/net") != $(readlink /proc/self/ns/net) ]] || fail "the program has no sandbox"
}

# is_gone: waits until no process of the sandbox is left, and compares the traces.
is_gone() {
    local deadline=$((SECONDS + 10))
    while [[ -d /proc/$first || -d /proc/$inside ]]; do
        ((SECONDS <= deadline)) || fail "process $first or $inside is left after $1"
        sleep 0.05
    done
    [[ $(traces) == "$before" ]] || fail "after $1, something is left: $(diff <(echo "$before") <(traces))"
}

before=$(traces)
start_waiting
kill -KILL "$outer"
wait "$outer" 2>/dev/null
is_gone "kill -9"

start_waiting
kill -TERM "$outer"
wait "$outer"
status=$?
((status == 115)) || fail "after SIGTERM, the program ended with $status instead of 115"
is_gone "SIGTERM"
outer=
echo "packets pass, rules work and end, and nothing is left of a program that was killed"
