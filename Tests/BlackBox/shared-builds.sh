#!/usr/bin/env bash
# runs: ci
# SwiftPM's own commands find nothing to compile in what the scripts have built.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
source tools/lib/builds.sh

output=$(build debug --product toystore-node 2>&1) || { echo "$output" && exit 1; }
plain=(swift build "${native[@]}" --product toystore-node)
has_colours debug && plain=(in_terminal "${plain[@]}")
output=$("${plain[@]}" 2>&1) || { echo "$output" && exit 1; }
if grep -m 5 Compiling <<<"$output"; then
    echo "FAILED: swift build compiles again what tools/test has built" >&2
    exit 1
fi
echo "swift build and the scripts share their build"
