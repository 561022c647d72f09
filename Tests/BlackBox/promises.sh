#!/usr/bin/env bash
# runs: ci
# The debug build has all that earlier releases have promised: library products and their public API, subcommands and
# flags, the node's variables and configuration keys, HTTP routes, DynamoDB's operations and Redis commands.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
source "$root/tools/lib/install.sh"
require_packages python3 || exit 1
build=$(dirname "$node_program")

new_port
with_atomic_port=1 start node --port "$port" --engine memory
says node '^ready ' 60
python3 "$root/tools/lib/promises" "$root" "$build" "$port" "$root"/Tests/EarlierReleases/*/promises.txt.gz ||
    fail "what was released must keep working; Tests/README.md says what a change may do"
PYTHONPATH=$root/tools/lib/promises python3 "$root/Tests/BlackBox/promises/self_test.py" "$folder" "$build" "$port" ||
    fail "the check itself is wrong"
