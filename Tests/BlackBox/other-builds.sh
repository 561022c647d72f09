#!/usr/bin/env bash
# runs: ci
# Another package gets this one by a version tag, and runs with Swift Build. The libraries' C compiles for macOS and for
# musl.
# shellcheck source=Tests/BlackBox/lib/nodes.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/nodes.sh"
# shellcheck source=Tests/BlackBox/lib/tagged.sh
source "$root/Tests/BlackBox/lib/tagged.sh"

venv=$root/.build/venv-zig
require_packages python3-venv && require_python_package "$venv" ziglang 'ziglang==0.15.*' || exit 1
for target in {aarch64,x86_64}-{macos.15.0,linux-musl}; do
    for file in "$root"/Modules/Support/{CPlatformCalls,CSystemMemory}/*.c; do
        ZIG_GLOBAL_CACHE_DIR=$folder/zig ZIG_LOCAL_CACHE_DIR=$folder/zig "$venv/bin/python" -m ziglang cc -target "$target" \
            -Wall -Wextra -Werror -I "${file%/*}/include" -c "$file" -o "$folder/object.o" 2>"$folder/zig.log" ||
            fail "${file##*/} does not compile for $target" "$folder/zig.log"
    done
done
echo "the C of the libraries compiles for macOS and musl"
# There, SwiftPM rejects a package that supports an older system than one of its dependencies does.
for manifest in Tests/BlackBox/{libraries,replicated-map}/Package.swift Modules/Adapters/Package.swift \
    Modules/Guides/UsingThePackage.md; do
    grep -qF "$(grep -om 1 'platforms: .*,' "$root/Package.swift")" "$root/$manifest" || fail "$manifest lacks our platforms"
done

tag_copy
mkdir -p user/Sources/hashing-example
cp "$root/Tests/BlackBox/libraries/Sources/hashing-example/main.swift" user/Sources/hashing-example
cat >user/Package.swift <<END
// swift-tools-version: 6.2
import PackageDescription

let package = Package(
    name: "user",
    dependencies: [.package($dependency)],
    targets: [
        .executableTarget(name: "hashing-example", dependencies: [.product(name: "Hashing", package: "toystore")]),
    ])
END
with_swift_build run --package-path user hashing-example >output 2>build.log || fail "Swift Build fails" build.log
diff <(sed -n 's#^print(.*  // ##p' user/Sources/hashing-example/main.swift) <(tail -n 3 output) ||
    fail "the example (>) differs from its comments (<)"
echo "a package that depends on a tag runs with Swift Build"
