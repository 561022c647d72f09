#!/usr/bin/env bash
# runs: alone
# In a fresh clone, with Swift Build, `swift run toystore-node` serves, also with `-c release`, and the tests of the
# libraries pass.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
# shellcheck source=Tests/BlackBox/lib/tagged.sh
source "$root/Tests/BlackBox/lib/tagged.sh"

tag_copy
cd toystore || exit 1
TEST_TARGETS=$(printf '%sTests ' Hashing Ring Gossip GossipNetwork Storage PosixDisk RPC Coordinator AsyncCoordinator)
export TEST_TARGETS
for configuration in debug release; do
    with_swift_build build -c "$configuration" --product toystore-node >"$folder/build.log" 2>&1 ||
        fail "the node does not build for $configuration" "$folder/build.log"
    new_port
    swift run --build-system swiftbuild -c "$configuration" toystore-node --port "$port" \
        >"$folder/$configuration.log" 2>&1 </dev/null &
    started=("$!")
    says "$configuration" '^ready ' 300
    reply=$(resp $((port + 2)) 'SET greeting hello' 'GET greeting')
    [[ $reply == '+OK hello' ]] || fail "the node for $configuration answers \"$reply\"" "$folder/$configuration.log"
    kill_now "${started[@]}"
done
with_swift_build test --no-parallel >"$folder/test.log" 2>&1 || fail "the tests of the libraries fail" "$folder/test.log"
echo "with Swift Build, the node serves in both configurations, and $(grep -aoP 'Test run with \K\d+' "$folder/test.log" | paste -sd +) tests pass"
