#!/usr/bin/env bash
# runs: release
# Five nodes are split 2 | 3 in the network of Teardown, and all ask for the same locks. Only the side with most of a
# key's owners gets its lock. The other side says at once that nothing was applied, and still takes plain puts.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
if ((EUID != 0)); then
    echo "skipped: only root can create the sandbox"
    exit 0
fi
require_packages iproute2 || exit 1
tests=$root/${built[tls]}/toystorePackageTests.xctest
[[ -x $tests ]] || fail "there is no $tests: run tools/test --filter teardown-split"

TOYSTORE_TEST_SANDBOX=tests TEARDOWN_NODE=$node_program TEARDOWN_FOLDER=$folder \
    timeout -k 10 300 "$tests" --testing-library swift-testing \
    --filter '^TeardownTests\.(SandboxTests|SplitClusterTests)' >"$folder/log" 2>&1 </dev/null ||
    fail "the test in the sandbox has failed" "$folder/log"
grep -q 'gets its lock.* passed' "$folder/log" || fail "the test did not run in the sandbox" "$folder/log"
echo "only one side of a split cluster gets a lock"
