#!/usr/bin/env bash
# runs: building
# The package Modules/Adapters builds with this one, and passes its tests. Compiling Hummingbird takes a minute.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
source Tests/BlackBox/lib/build-copy.sh

options=("${test_options[@]}" --package-path "$root/Modules/Adapters" --scratch-path "$root/.build")
with_copy swift build "${options[@]}" --build-tests >"$folder/log" 2>&1 || fail "the adapters do not build" "$folder/log"
with_copy swift test "${options[@]}" --skip-build --no-parallel >"$folder/log" 2>&1 ||
    fail "a test of the adapters has failed" "$folder/log"
tail -n 1 "$folder/log"
