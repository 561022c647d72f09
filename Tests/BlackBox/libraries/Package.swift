// swift-tools-version: 6.2
import PackageDescription

// Each example of Modules/Guides/Libraries.md, with only the products that the page names.
let examples: [(name: String, products: [String])] = [
    ("hashing", ["Hashing"]),
    ("gossip", ["GossipNetwork"]),
    ("storage", ["Storage", "PosixDisk"]),
    ("rpc", ["RPC"]),
    ("cart", ["AsyncCoordinator"]),
    ("causality", ["Causality"]),
    ("shards", ["GossipNetwork", "Ring", "PosixDisk", "RPC"]),
]

let package = Package(
    name: "libraries",
    platforms: [.macOS(.v15)],
    dependencies: [.package(path: "../toystore")],
    targets: examples.map { name, products in
        .executableTarget(
            name: "\(name)-example", dependencies: products.map { .product(name: $0, package: "toystore") })
    } + [
        // The page shows this target.
        .executableTarget(name: "ring-example", dependencies: [.product(name: "Ring", package: "toystore")]),
        // These two are for the tests.
        .executableTarget(name: "callers", dependencies: [.product(name: "RPC", package: "toystore")]),
        .executableTarget(name: "seeker", dependencies: [.product(name: "GossipNetwork", package: "toystore")]),
    ])
