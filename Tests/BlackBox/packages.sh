#!/usr/bin/env bash
# runs: alone
# Other packages can depend on this one: the README's replicated map builds and loses nothing, a package whose targets
# have the same names as ours builds and runs with `Toystore` and with a single module, the trait ConfigReader works,
# and a package that requires newer versions of our dependencies resolves.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
source Tests/BlackBox/lib/build-copy.sh
# SwiftPM names a package at a path after its folder.
package=${root##*/}

# -- The README's replicated map --

cp -r Tests/BlackBox/replicated-map "$folder/map" || exit 1
# With the trait of that build, so that our modules are not compiled again.
sed -i "s#\"../toystore\"#\"$root\", traits: [\"TLS\"]#; s#package: \"toystore\"#package: \"$package\"#" \
    "$folder/map/Package.swift"
with_copy swift build --package-path map --scratch-path "$scratch" >"$folder/log" 2>&1 ||
    fail "the README's replicated map does not build" "$folder/log"
PROGRAMS=$scratch/debug bash Tests/BlackBox/lib/replicated-map.sh "$folder/build/debug/map" || exit 1

# -- Conflicting names, and the trait ConfigReader --

# A trait compiles our modules again, and so do aliases, so one package has both.
own=(Server Client Node Hashing Gossip Ring Storage RPC Coordinator Backup)
for name in "${own[@]}"; do
    mkdir -p "$folder/shop/Sources/$name"
    echo "public struct $name { public init() {} }" >"$folder/shop/Sources/$name/$name.swift"
done
mkdir -p "$folder/shop/Sources/"{shop,placement}
sed "s#package: \"toystore\"#package: \"$package\"#" >"$folder/shop/Package.swift" <<SWIFT
// swift-tools-version: 6.2
import PackageDescription

let own = ["Server", "Client", "Node", "Hashing", "Gossip", "Ring", "Storage", "RPC", "Coordinator", "Backup"]
let package = Package(
    name: "shop",
    dependencies: [
        .package(path: "$root", traits: ["ConfigReader"]),
        .package(url: "https://github.com/apple/swift-configuration", from: "1.4.0", traits: []),
    ],
    targets: own.map { .target(name: \$0) } + [
        .executableTarget(
            name: "shop",
            dependencies: own.map { .byName(name: \$0) } + [
                .product(name: "Configuration", package: "swift-configuration"),
                .product(
                    name: "Toystore", package: "toystore",
                    moduleAliases: [
                        "Hashing": "ToystoreHashing", "Gossip": "ToystoreGossip", "Ring": "ToystoreRing",
                        "Storage": "ToystoreStorage", "RPC": "ToystoreRPC", "Coordinator": "ToystoreCoordinator",
                    ]),
            ]),
        .executableTarget(
            name: "placement",
            dependencies: [
                "Ring",
                .product(
                    name: "Ring", package: "toystore",
                    moduleAliases: ["Ring": "ToystoreRing", "Hashing": "ToystoreHashing"]),
            ]),
    ])
SWIFT
cp Tests/BlackBox/lib/ConfigReaderChecks.swift "$folder/shop/Sources/shop" || exit 1
cat >"$folder/shop/Sources/shop/Shop.swift" <<'SWIFT'
import Backup
import Client
import Coordinator
import Gossip
import Hashing
import Node
import RPC
import Ring
import Server
import Storage
import Toystore

@main struct Shop {
    static func main() async throws {
        let own: [Any] = [
            Backup(), Client(), Coordinator(), Gossip(), Hashing(), Node(), RPC(), Ring(), Server(), Storage(),
        ]
        let node = try await ToystoreNode.start(.inMemory())
        try await node.put("milk", for: "cart")
        print(own.count, try await node.get("cart").values.compactMap(\.text))
        try await ConfigReaderChecks.run(with: node)
        await node.stop()
    }
}
SWIFT
cat >"$folder/shop/Sources/placement/Placement.swift" <<'SWIFT'
import Ring
import ToystoreRing

@main struct Placement {
    static func main() {
        print(Ring(), HashRing(Membership(), configuration: .standard).configuration.partitions)
    }
}
SWIFT
with_copy swift build --package-path shop --scratch-path "$scratch" >"$folder/log" 2>&1 ||
    fail "a package with targets named ${own[*]} does not build" "$folder/log"
said=$(with_copy "$scratch/debug/shop" 2>"$folder/log") ||
    fail "the program against Toystore has failed" "$folder/log"
[[ $said == '10 ["milk"]' ]] || fail "the program against Toystore says '$said'" "$folder/log"
said=$(with_copy "$scratch/debug/placement" 2>"$folder/log")
[[ $said == 'Ring() 1024' ]] || fail "the program against the module Ring says '$said'" "$folder/log"

# -- Versions --

# These belong to traits that are off in the package above, so the copy does not have them.
optional='swift-(configuration|nio-ssl|certificates|crypto|asn1)|async-http-client|hummingbird'
manifest=$(grep -vE "\.package\(url: .*/($optional)\"" Package.swift)
# Copies of the repositories that the build has fetched; each package that we depend on gets one newer version.
requirements=$(sed -n 's#^ *\.package(url: "https://github.com/\([^"]*\)", [^"]*"\([0-9]*\)\..*#\1 \2#p' <<<"$manifest")
declare -A owners=()
while read -r repository; do
    path=$(git -C "$repository" config remote.origin.url)
    path=${path#https://github.com/}
    path=${path%.git}
    owners[${path%/*}]=1
    git clone -q --bare --shared "$repository" "$folder/github/$path.git" || fail "$repository cannot be cloned"
    major=$(awk -v path="$path" '$1 == path { print $2 }' <<<"$requirements")
    [[ -z $major ]] && continue
    built=$(git -C "$scratch/checkouts/${path#*/}" rev-parse HEAD) &&
        git -C "$folder/github/$path.git" tag "$major.999.0" "$built" || fail "$path cannot be given a version"
done < <(find "$scratch/repositories" -mindepth 1 -maxdepth 1 -type d)

# Git reads GitHub from there, in this script only. The addresses include the owner, because the host may have a mirror
# of its own for all of GitHub, and the longest address wins.
GIT_CONFIG_COUNT=0
for owner in "${!owners[@]}"; do
    export "GIT_CONFIG_KEY_$GIT_CONFIG_COUNT=url.$folder/github/$owner/.insteadOf"
    export "GIT_CONFIG_VALUE_$GIT_CONFIG_COUNT=https://github.com/$owner/"
    GIT_CONFIG_COUNT=$((GIT_CONFIG_COUNT + 1))
done
export GIT_CONFIG_COUNT

mkdir -p "$folder/newer/Sources/Newer"
echo "public struct Newer {}" >"$folder/newer/Sources/Newer/Newer.swift"
cat >"$folder/newer/Package.swift" <<SWIFT
// swift-tools-version: 6.2
import PackageDescription

let package = Package(
    name: "newer",
    dependencies: [
        .package(path: "$root"),
$(sed -n 's#^\( *\.package(url: "[^"]*", \)[a-zA-Z]*: "\([0-9]*\)\.[0-9.]*"\(.*\)#\1exact: "\2.999.0"\3#p' <<<"$manifest")
    ],
    targets: [.target(name: "Newer", dependencies: [.product(name: "Toystore", package: "$package")])])
SWIFT
# The caches that know of versions that do not exist stay in the temporary folder.
with_copy swift package --package-path newer --scratch-path "$scratch" --disable-dependency-cache \
    --cache-path "$folder/cache" --security-path "$folder/security" resolve >"$folder/log" 2>&1 ||
    fail "a package that asks for newer versions of our dependencies does not resolve" "$folder/log"
resolved=$(grep -c '"version" : "[0-9]*\.999\.0"' "$folder/newer/Package.resolved")
[[ $resolved == $(wc -l <<<"$requirements") ]] || fail "only $resolved dependencies have their newer version" "$folder/log"

echo "a package with names like ours builds with Toystore and with one module, configures a client by a ConfigReader," \
    "and may use newer versions of $resolved dependencies"
