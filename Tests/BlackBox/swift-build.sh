#!/usr/bin/env bash
# runs: alone
# In a fresh clone, with Swift Build, `swift run toystore-node` becomes ready, and the tests of the libraries pass.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
# shellcheck source=Tests/BlackBox/lib/tagged.sh
source "$root/Tests/BlackBox/lib/tagged.sh"

tag_copy
cd toystore || exit 1
TEST_TARGETS=$(printf '%sTests ' Hashing Ring Gossip GossipNetwork Storage PosixDisk RPC Coordinator AsyncCoordinator)
export TEST_TARGETS
with_swift_build build --product toystore-node >"$folder/build.log" 2>&1 || fail "the node does not build" "$folder/build.log"
new_port
swift run --build-system swiftbuild toystore-node --port "$port" >"$folder/node.log" 2>&1 </dev/null &
started+=("$!")
says node '^ready ' 300
kill_now "${started[@]}"
with_swift_build test --no-parallel >"$folder/test.log" 2>&1 || fail "the tests of the libraries fail" "$folder/test.log"
echo "with Swift Build, the node becomes ready, and $(grep -aoP 'Test run with \K\d+' "$folder/test.log" | paste -sd +) tests pass"
