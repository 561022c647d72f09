#!/usr/bin/env bash
# runs: ci
# Modules/public.txt lists the public declarations, and the programs of the guides compile with these alone.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
export PROGRAMS=${PROGRAMS:-$PWD/.build/tls/debug}
folder=$(mktemp -d) || exit 1
trap 'rm -rf "$folder"' EXIT

failed=0
tools/list-public "$folder/public.txt" || exit 1
if ! diff Modules/public.txt "$folder/public.txt"; then
    echo "FAILED: Modules/public.txt (<) differs from the modules (>). If a user doc needs that, run tools/list-public" >&2
    failed=1
fi

# Without a package's name, the compiler does not grant `package` access. libraries.sh and packages.sh run the programs.
mapfile -t maps < <(grep -o -- '-fmodule-map-file=[^"]*' "$PROGRAMS.yaml" | sort -u | sed 'i -Xcc')
for program in Tests/BlackBox/{libraries,replicated-map}/Sources/*/main.swift; do
    if ! swiftc -typecheck -swift-version 6 -warnings-as-errors -I "$PROGRAMS/Modules" "${maps[@]}" \
        -module-cache-path "$folder/cache" "$program"; then
        echo "FAILED: $program does not compile in another package" >&2
        failed=1
    fi
done
((failed)) || echo "the $(wc -l <Modules/public.txt) public declarations are listed, and the programs of the guides compile"
exit "$failed"
