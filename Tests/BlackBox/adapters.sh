#!/usr/bin/env bash
# runs: alone
# The adapters pass their tests, and a program gets them by their folder, or by the repository's URL with a trait.
# Without the trait, Hummingbird is not fetched. Compiling Hummingbird takes a minute, and our modules with it two.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
source Tests/BlackBox/lib/build-copy.sh
# SwiftPM names a package at a path after its folder.
package=${root##*/}

[[ -e $scratch/checkouts/hummingbird ]] && fail "a build without the trait has fetched Hummingbird"

options=(--scratch-path "$scratch")
with_copy swift build "${options[@]}" --package-path "$root/Modules/Adapters" --build-tests >"$folder/log" 2>&1 ||
    fail "the adapters do not build" "$folder/log"
with_copy swift test "${options[@]}" --package-path "$root/Modules/Adapters" --skip-build --no-parallel \
    >"$folder/log" 2>&1 || fail "a test of the adapters has failed" "$folder/log"
tail -n 1 "$folder/log"

# program NAME DEPENDENCIES CLIENT ADAPTERS: writes the package of the adapters' page with these dependencies. It takes
# the client and the adapters from the packages with these names.
program() {
    mkdir -p "$folder/$1/Sources/$1"
    sed -e "s#\"shop\"#\"$1\"#; s#\.package(.*#$2#" -e "/ClusterClient/s#\"toystore\"#\"$3\"#" \
        -e "/\"Toystore/s#\"toystore\"#\"$4\"#" >"$folder/$1/Package.swift" <<'SWIFT'
// swift-tools-version: 6.2
import PackageDescription

let package = Package(
    name: "shop",
    platforms: [.macOS(.v15)],
    dependencies: [
        .package(url: "https://…/toystore", branch: "main", traits: ["Hummingbird"])
    ],
    targets: [
        .executableTarget(
            name: "shop",
            dependencies: [
                .product(name: "ClusterClient", package: "toystore"),
                .product(name: "ToystoreHummingbird", package: "toystore"),
                .product(name: "ToystoreSessions", package: "toystore"),
            ])
    ])
SWIFT
    cat >"$folder/$1/Sources/$1/main.swift" <<'SWIFT'
import ClusterClient
import ToystoreHummingbird
import ToystoreSessions

print(ToystorePersistDriver<ToystoreClient>.self, SessionCache<Int, ToystoreClient>.self)
SWIFT
}
runs() {
    with_copy swift run "${options[@]}" --package-path "$1" >"$folder/log" 2>&1 &&
        grep -qx 'ToystorePersistDriver<ToystoreClient> SessionCache<Int, ToystoreClient>' "$folder/log" && return
    fail "the program $1 does not get the adapters" "$folder/log"
}

program byPath ".package(path: \"$root\"), .package(path: \"$root/Modules/Adapters\")" "$package" Adapters
runs byPath

# A repository with the files as they are now, committed or not.
repository=(git -C "$folder/toystore" -c user.name=test -c user.email=test@example.org -c commit.gpgSign=false)
mkdir "$folder/toystore"
tar -c --exclude .build Package.swift Modules Executables Benchmarks Tests | tar -x -C "$folder/toystore" || exit 1
"${repository[@]}" init -q -b main && "${repository[@]}" add . && "${repository[@]}" commit -q -m files &&
    "${repository[@]}" tag --no-sign 1.0.0 || exit 1
# By a version, for which SwiftPM is strictest about the flags in a manifest.
url=".package(url: \"file://$folder/toystore\", from: \"1.0.0\""

program byURL "$url, traits: [\"Hummingbird\"])" toystore toystore
runs byURL

program withoutTrait "$url)" toystore toystore
with_copy swift package --scratch-path "$scratch" --package-path withoutTrait resolve >"$folder/log" 2>&1 ||
    fail "a package without the trait does not resolve" "$folder/log"
[[ $(grep -l hummingbird "$folder"/{byURL,withoutTrait}/Package.resolved) == "$folder/byURL/Package.resolved" ]] ||
    fail "the trait does not decide whether Hummingbird is fetched" "$folder/withoutTrait/Package.resolved"

echo "a program gets the adapters by their folder, and by a URL with the trait; without it, Hummingbird is not fetched"
