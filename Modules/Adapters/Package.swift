// swift-tools-version: 6.2
import PackageDescription

// The adapters belong to the package at the root. This one has their tests, and offers their products to programs that
// depend on this folder. A module's name must be unique among all packages, so its own targets only re-export them.

let settings: [SwiftSetting] = [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .treatAllWarnings(as: .error),
]

let hummingbird = Target.Dependency.product(name: "Hummingbird", package: "hummingbird")

let package = Package(
    name: "toystore-adapters",
    platforms: [.macOS(.v15)],
    products: [
        .library(name: "ToystoreHummingbird", targets: ["HummingbirdByPath"]),
        .library(name: "ToystoreSessions", targets: ["SessionsByPath"]),
    ],
    dependencies: [
        .package(name: "toystore", path: "../..", traits: ["Hummingbird"]),
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1", traits: []),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
    ],
    targets: [
        // If a program also depends on toystore without the trait, SwiftPM fetches Hummingbird only for this target.
        .target(
            name: "HummingbirdByPath",
            dependencies: [.product(name: "ToystoreHummingbird", package: "toystore"), hummingbird]),
        .target(name: "SessionsByPath", dependencies: [.product(name: "ToystoreSessions", package: "toystore")]),
        .testTarget(
            name: "AdaptersTests",
            dependencies: [
                "HummingbirdByPath", "SessionsByPath", hummingbird, .product(name: "Toystore", package: "toystore"),
                .product(name: "NIOCore", package: "swift-nio"), .product(name: "NIOPosix", package: "swift-nio"),
            ], swiftSettings: settings),
    ],
    swiftLanguageModes: [.v6]
)
