// swift-tools-version: 6.2
import PackageDescription

// Other packages get these flags too, so each has to work with every build system. tools/lib/builds.sh adds those that
// need SwiftPM's native one. CONTRIBUTING.md describes the two variables.

/// Debug information takes a tenth of the compiler's time. `-Xfrontend` outranks the `-g` that SwiftPM puts last.
let debugInformation: [String] = Context.environment["DEBUG_INFORMATION"] == nil ? ["-Xfrontend", "-gnone"] : []

let settings: [SwiftSetting] = [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .unsafeFlags(debugInformation),
    // Each further batch of a module's files would read all of them again.
    .unsafeFlags(["-driver-batch-count", "1"], .when(configuration: .debug)),
    // The checks for exclusive access take a sixth of a request's instructions. The unit tests have them.
    .unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release)),
]

/// No request and no bulk copy passes these targets. Without optimization, they compile in a third of the time.
let unoptimized: Set<String> = [
    "NodeSettings", "toystore-node", "toystore-sim", "toystore-teardown",
]

/// Their tests run in the optimized build of the simulator.
let testable: Set<String> = ["ClusterSimulator", "Histories", "ModelChecker"]

/// An optimized program contains Swift's libraries. It then runs without Swift, and a request takes a tenth less CPU.
let staticLinking: LinkerSetting = .unsafeFlags(
    ["-static-stdlib"]
        + ["CoreFoundation", "_FoundationICU", "_FoundationCShims", "_FoundationCollections", "swiftSynchronization"]
        .map { "-l\($0)" },
    .when(configuration: .release))

func settings(of name: String) -> [SwiftSetting] {
    settings + (unoptimized.contains(name) ? [.unsafeFlags(["-Onone"])] : [])
        + (testable.contains(name) ? [.unsafeFlags(["-enable-testing"], .when(traits: ["PlantedBugs"]))] : [])
}

func module(_ name: String, in folder: String, _ dependencies: [Target.Dependency] = [], excluding files: [String] = [])
    -> Target
{
    .target(
        name: name, dependencies: dependencies, path: "Modules/\(folder)/\(name)", exclude: files,
        swiftSettings: settings(of: name))
}

func tests(_ name: String, _ dependencies: [Target.Dependency] = [], excluding files: [String] = []) -> Target {
    .testTarget(
        name: "\(name)Tests", dependencies: [.init(stringLiteral: name)] + dependencies,
        path: "Tests/\(name)Tests", exclude: files, swiftSettings: settings)
}

func executable(_ name: String, in folder: String, _ dependencies: [Target.Dependency], excluding files: [String] = [])
    -> Target
{
    .executableTarget(
        name: name, dependencies: dependencies, path: folder, exclude: files, swiftSettings: settings(of: name),
        linkerSettings: [staticLinking])
}

func library(_ name: String) -> Product {
    .library(name: name, targets: [name])
}

let nioCore = Target.Dependency.product(name: "NIOCore", package: "swift-nio")
let nioPosix = Target.Dependency.product(name: "NIOPosix", package: "swift-nio")
let nioEmbedded = Target.Dependency.product(name: "NIOEmbedded", package: "swift-nio")
let deque = Target.Dependency.product(name: "DequeModule", package: "swift-collections")
let heap = Target.Dependency.product(name: "HeapModule", package: "swift-collections")
let argumentParser = Target.Dependency.product(name: "ArgumentParser", package: "swift-argument-parser")
let logging = Target.Dependency.product(name: "Logging", package: "swift-log")
let histogram = Target.Dependency.product(name: "Histogram", package: "hdrhistogram-swift")
let nioHTTP1 = Target.Dependency.product(name: "NIOHTTP1", package: "swift-nio")
let unixSignals = Target.Dependency.product(name: "UnixSignals", package: "swift-service-lifecycle")
let serviceLifecycle = Target.Dependency.product(name: "ServiceLifecycle", package: "swift-service-lifecycle")
let metrics = Target.Dependency.product(name: "CoreMetrics", package: "swift-metrics")
let metricsTestKit = Target.Dependency.product(name: "MetricsTestKit", package: "swift-metrics")
let subprocess = Target.Dependency.product(name: "Subprocess", package: "swift-subprocess")
let tracing = Target.Dependency.product(name: "Tracing", package: "swift-distributed-tracing")
let inMemoryTracing = Target.Dependency.product(name: "InMemoryTracing", package: "swift-distributed-tracing")
let withTLS = TargetDependencyCondition.when(traits: ["TLS"])
let nioSSL = Target.Dependency.product(name: "NIOSSL", package: "swift-nio-ssl", condition: withTLS)
let nioLocks = Target.Dependency.product(name: "NIOConcurrencyHelpers", package: "swift-nio")
let nioTLS = Target.Dependency.product(name: "NIOTLS", package: "swift-nio")
let crypto = Target.Dependency.product(name: "Crypto", package: "swift-crypto", condition: withTLS)
let x509 = Target.Dependency.product(name: "X509", package: "swift-certificates", condition: withTLS)
let asn1 = Target.Dependency.product(name: "SwiftASN1", package: "swift-asn1", condition: withTLS)
let httpClient = Target.Dependency.product(name: "AsyncHTTPClient", package: "async-http-client", condition: withTLS)
let yams = Target.Dependency.product(name: "Yams", package: "Yams")

let package = Package(
    name: "toystore",
    // For the libraries. The node needs Linux.
    platforms: [.macOS(.v15)],
    products: [
        // The libraries, with what their signatures need and their drivers
        library("Hashing"), library("Ring"), library("Gossip"), library("Storage"), library("RPC"),
        library("Coordinator"), library("Causality"), library("StateMachines"), library("GossipNetwork"),
        library("AsyncCoordinator"), library("PosixDisk"), library("VirtualDisk"),
        // For applications
        library("ClusterClient"), library("ToystoreHummingbird"), library("ToystoreSessions"),
        // SwiftPM applies a user's `moduleAliases` only to the targets of products, and to their direct dependencies.
        .library(name: "Toystore", targets: ["Toystore", "NodeRuntime"]),
        // For tests of other systems
        library("Teardown"),
        .executable(name: "toystore-node", targets: ["toystore-node"]),
        .executable(name: "toystore", targets: ["toystore"]),
        .executable(name: "toystore-bench", targets: ["toystore-bench"]),
        .executable(name: "toystore-sim", targets: ["toystore-sim"]),
        .executable(name: "toystore-teardown", targets: ["toystore-teardown"]),
    ],
    traits: [
        .trait(
            name: "PlantedBugs",
            description: """
                Lets toystore-sim and toystore-node plant known bugs, to see whether tests find them. Never for real \
                data.
                """),
        .trait(
            name: "TLS",
            description:
                "Adds TLS, sealed gossip, tokens, S3 and encrypted archives, for which BoringSSL is compiled twice."),
        .trait(name: "ConfigReader", description: "Lets the client read its settings through swift-configuration."),
        .trait(name: "Hummingbird", description: "Fetches Hummingbird, for the product ToystoreHummingbird."),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
        .package(url: "https://github.com/apple/swift-distributed-tracing", from: "1.7.3"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-configuration", from: "1.4.0", traits: []),
        .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2", traits: []),
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/jpsim/Yams", from: "6.2.2"),
        .package(url: "https://github.com/HdrHistogram/hdrhistogram-swift", from: "0.2.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.6"),
        .package(url: "https://github.com/apple/swift-certificates", from: "1.21.1"),
        .package(url: "https://github.com/apple/swift-crypto", from: "4.5.2"),
        .package(url: "https://github.com/apple/swift-asn1", from: "1.7.4"),
        .package(url: "https://github.com/swift-server/async-http-client", from: "1.37.0"),
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1", traits: []),
    ],
    targets: [
        // Layer 0
        module("PlantedBugs", in: "Support"),
        tests("PlantedBugs", ["Causality", "ClusterSimulator", "Histories", "Storage"]),
        module("StateMachines", in: "Libraries", [nioCore]),
        tests("StateMachines"),
        module("Hashing", in: "Libraries", ["StateMachines"]),
        tests("Hashing", ["StateMachines"]),
        module("RPCFraming", in: "Libraries", ["StateMachines"]),
        module("JSONText", in: "Support"),
        tests("JSONText"),
        module("VirtualTime", in: "Verification", [heap]),
        tests("VirtualTime", ["StateMachines"]),
        // zlib is the system's: zlib1g-dev on Debian.
        .systemLibrary(
            name: "CSystemZlib", path: "Modules/Support/CSystemZlib", pkgConfig: "zlib",
            providers: [.apt(["zlib1g-dev"])]),
        module("ZlibDeflate", in: "Support", ["CSystemZlib", "StateMachines"]),
        // Layer 1
        module("Causality", in: "Libraries", ["Hashing", "PlantedBugs", "StateMachines"]),
        tests("Causality", ["ClusterSimulator", "Hashing", "StateMachines"]),
        module("Ring", in: "Libraries", ["Hashing", "PlantedBugs", "StateMachines", heap]),
        tests("Ring", ["Hashing", "StateMachines"]),
        module("Gossip", in: "Libraries", ["PlantedBugs", "StateMachines"]),
        tests("Gossip", ["StateMachines", "VirtualTime"]),
        module("RDBFormat", in: "Databases", ["StateMachines"]),
        tests("RDBFormat", ["StateMachines"]),
        // Layer 2
        module("Coordinator", in: "Libraries", ["Causality", "PlantedBugs", "Ring", "StateMachines"]),
        tests("Coordinator", ["Causality", "Ring", "StateMachines"]),
        module("Consensus", in: "Node", ["Causality", "Coordinator", "PlantedBugs", "StateMachines"]),
        tests("Consensus", ["Causality", "Coordinator", "StateMachines"]),
        module(
            "ReplicaSync", in: "Node",
            ["Causality", "Coordinator", "Hashing", "PlantedBugs", "Ring", "StateMachines", "ZlibDeflate"]),
        tests(
            "ReplicaSync",
            [
                "Causality", "Hashing", "NodeControl", "NodeRequests", "Ring", "StateMachines", "Storage",
                "StoreFixture", "VirtualDisk", "VirtualTime",
            ]),
        module("ClusterMessages", in: "Client", ["Causality", "Coordinator", "Hashing", "Ring", "StateMachines"]),
        tests("ClusterMessages"),
        module("AccessControl", in: "Interfaces", ["PlantedBugs", "StateMachines"]),
        tests("AccessControl", ["StateMachines"]),
        module("LoadControl", in: "Node", ["PlantedBugs", "StateMachines", deque, heap]),
        tests("LoadControl", ["StateMachines"]),
        // Layer 3
        module("Histories", in: "Verification", ["Causality", "Coordinator", "Hashing", "StateMachines"]),
        tests("Histories", ["Causality", "Coordinator", "StateMachines"]),
        module(
            "Storage", in: "Libraries",
            ["CSystemMemory", "Causality", "Hashing", "PlantedBugs", "Ring", "StateMachines"]),
        tests("Storage", ["Causality", "Hashing", "PosixDisk", "Ring", "StateMachines", "VirtualDisk"]),
        module("VirtualDisk", in: "Libraries", ["StateMachines", "Storage"]),
        tests("VirtualDisk", ["StateMachines", "Storage"]),
        module("KeyQueries", in: "Client", ["Causality", "Coordinator", "Hashing", "Ring", "StateMachines"]),
        tests("KeyQueries", ["Causality", "Coordinator", "Ring", "StateMachines"]),
        module("RowGroups", in: "Databases", ["Causality", "Coordinator", "Hashing", "PlantedBugs", "StateMachines"]),
        tests("RowGroups", ["Causality", "Coordinator", "StateMachines"]),
        module("TableItems", in: "Databases", ["StateMachines"]),
        tests("TableItems", ["StateMachines"]),
        // Layer 4
        module(
            "TableEngine", in: "Databases",
            ["Causality", "Hashing", "PlantedBugs", "RowGroups", "StateMachines", "TableItems", heap]),
        tests("TableEngine", ["Causality", "IdealComponents", "RowGroups", "StateMachines", "TableItems"]),
        module(
            "DynamoProtocol", in: "Databases",
            ["Hashing", "JSONText", "Ring", "RowGroups", "StateMachines", "TableEngine", "TableItems"]),
        tests(
            "DynamoProtocol", ["IdealComponents", "Ring", "RowGroups", "StateMachines", "TableEngine", "TableItems"]),
        module(
            "NodeRequests", in: "Node",
            [
                "Causality", "Consensus", "Coordinator", "Gossip", "Hashing", "PlantedBugs", "RPCFraming",
                "ReplicaSync", "Ring", "RowGroups", "StateMachines", "Storage",
            ]),
        tests(
            "NodeRequests",
            [
                "Causality", "ClusterMessages", "Consensus", "Coordinator", "Hashing", "NodeControl", "ReplicaSync",
                "Ring", "RowGroups", "StateMachines", "Storage", "StoreFixture", "VirtualDisk",
            ]),
        module(
            "NodeControl", in: "Node",
            [
                "Causality", "ClusterMessages", "Coordinator", "Gossip", "Hashing", "KeyQueries", "NodeRequests",
                "PlantedBugs", "RPCFraming", "ReplicaSync", "Ring", "StateMachines", "Storage",
            ]),
        tests(
            "NodeControl",
            [
                "Causality", "ClusterMessages", "Coordinator", "Gossip", "Hashing", "NodeRequests", "RPCFraming",
                "ReplicaSync", "Ring", "RowGroups", "StateMachines", "Storage", "StoreFixture", "VirtualDisk",
            ]),
        module(
            "SimulatedNode", in: "Verification",
            [
                "Causality", "ClusterMessages", "Consensus", "Coordinator", "Gossip", "Hashing", "KeyQueries",
                "NodeControl", "NodeRequests", "PlantedBugs", "RPCFraming", "ReplicaSync", "Ring", "RowGroups",
                "StateMachines", "Storage",
            ]),
        tests(
            "SimulatedNode",
            [
                "Causality", "ClusterMessages", "ClusterSimulator", "Coordinator", "Gossip", "GroupKinds", "Hashing",
                "Histories", "IdealComponents", "KeyQueries", "NodeControl", "NodeRequests", "RPCFraming",
                "RedisCommands", "ReplicaSync", "Ring", "RowGroups", "StateMachines", "Storage", "StoreFixture",
                "TableEngine", "TableItems", "VirtualDisk", "VirtualTime",
            ], excluding: ["Traces"]),
        // The bytes of all messages, whichever module has their codecs
        .testTarget(
            name: "WireFormatTests",
            dependencies: [
                "CSystemZlib", "Causality", "ClusterMessages", "Consensus", "Coordinator", "Gossip", "NodeControl",
                "NodeRequests", "RPCFraming", "ReplicaSync", "Ring", "StateMachines", "ZlibDeflate",
            ], path: "Tests/WireFormatTests", swiftSettings: settings),
        .target(
            name: "StoreFixture",
            dependencies: [
                "Causality", "NodeControl", "Ring", "StateMachines", "Storage", "VirtualDisk",
            ], path: "Tests/StoreFixture", swiftSettings: settings),
        .target(name: "PortFixture", path: "Tests/PortFixture", swiftSettings: settings),
        module(
            "ClusterBackup", in: "Backups",
            ["Causality", "Hashing", "PlantedBugs", "ReplicaSync", "Ring", "StateMachines", "Storage"]),
        tests(
            "ClusterBackup",
            ["Causality", "Hashing", "ReplicaSync", "Ring", "StateMachines", "Storage", "VirtualDisk"]),
        module(
            "GroupSnapshots", in: "Backups",
            ["Causality", "PlantedBugs", "RowGroups", "StateMachines", "TableEngine", "TableItems"]),
        tests("GroupSnapshots", ["IdealComponents", "RowGroups", "StateMachines", "TableEngine", "TableItems"]),
        module(
            "ClusterArchive", in: "Backups",
            [
                "Causality", "Coordinator", "GroupSnapshots", "Hashing", "KeyQueries", "PlantedBugs", "Ring",
                "RowGroups", "StateMachines", "TableEngine", "TableItems", "ZlibDeflate", deque,
            ]),
        module(
            "Standby", in: "Backups",
            [
                "Causality", "ClusterArchive", "ClusterBackup", "ClusterMessages", "Coordinator", "DynamoProtocol",
                "GroupSnapshots", "Hashing", "KeyQueries", "PlantedBugs", "ReplicaSync", "Ring", "RowGroups",
                "StateMachines", "TableEngine", "TableItems",
            ]),
        tests(
            "ClusterArchive",
            [
                "Causality", "ClusterBackup", "ClusterMessages", "Coordinator", "DynamoProtocol", "GroupKinds",
                "GroupSnapshots", "Hashing", "IdealComponents", "KeyQueries", "RedisCommands", "ReplicaSync", "Ring",
                "RowGroups", "Standby", "StateMachines", "TableEngine", "TableItems",
            ]),
        module(
            "TableTriggers", in: "Databases",
            ["Causality", "GroupSnapshots", "PlantedBugs", "StateMachines", "TableEngine"]),
        tests("TableTriggers", ["GroupSnapshots", "IdealComponents", "TableEngine"]),
        module(
            "IdealComponents", in: "Verification",
            [
                "Causality", "ClusterArchive", "Coordinator", "GroupSnapshots", "KeyQueries", "RowGroups",
                "StateMachines", "TableEngine", "TableItems", "TableTriggers", "VirtualTime",
            ]),
        // The libraries' system calls, so that their Swift is the same on all platforms.
        .target(name: "CPlatformCalls", path: "Modules/Support/CPlatformCalls"),
        module("PosixDisk", in: "Libraries", ["CPlatformCalls", "StateMachines", "Storage", nioPosix]),
        tests("PosixDisk", ["StateMachines", "Storage"]),
        // Layer 5
        module("RequestTracing", in: "Client", ["Causality", "Coordinator", "StateMachines", tracing]),
        tests("RequestTracing", ["Coordinator", "StateMachines", inMemoryTracing, tracing]),
        module(
            "TraceExport", in: "Node",
            ["HTTPPosting", "RequestTracing", "StateMachines", logging, serviceLifecycle, tracing]),
        tests("TraceExport", ["Coordinator", "RequestTracing", "StateMachines", logging, tracing]),
        module(
            "NodeMetrics", in: "Node",
            [
                "ClusterMessages", "Coordinator", "Gossip", "NodeControl", "NodeRequests", "ReplicaSync", "Ring",
                "StateMachines", "Storage", metrics,
            ]),
        tests(
            "NodeMetrics",
            [
                "Causality", "ClusterMessages", "Coordinator", "NodeControl", "NodeRequests", "Ring", "StateMachines",
                metricsTestKit,
            ]),
        module(
            "ClusterSecrets", in: "Interfaces",
            ["AccessControl", "CPlatformCalls", asn1, crypto, nioCore, nioSSL, nioTLS, x509]),
        tests("ClusterSecrets", ["AccessControl", asn1, nioCore, nioEmbedded, nioSSL, x509]),
        module(
            "ArchivePlaces", in: "Backups",
            [
                "AccessControl", "Causality", "ClusterArchive", "ClusterSecrets", "GroupSnapshots", "PosixDisk",
                "StateMachines", "Storage", crypto, httpClient, nioCore, nioHTTP1, nioLocks, nioPosix, nioSSL,
            ]),
        tests("ArchivePlaces", ["ClusterArchive", nioCore, nioHTTP1, nioLocks, nioPosix]),
        module(
            "NodeGate", in: "Interfaces",
            [
                "AccessControl", "Causality", "ClusterMessages", "Coordinator", "DynamoProtocol", "KeyQueries",
                "LoadControl", "NodeControl", "NodeMetrics", "RowGroups", "StateMachines", "TableEngine", nioCore,
                tracing,
            ]),
        tests("NodeGate"),
        module("ConnectionAdmission", in: "Libraries", ["CPlatformCalls", "StateMachines", nioCore, nioPosix]),
        tests("ConnectionAdmission", ["StateMachines", nioCore, nioEmbedded, nioPosix]),
        module(
            "RPC", in: "Libraries",
            ["CPlatformCalls", "ConnectionAdmission", "RPCFraming", "StateMachines", logging, nioCore, nioPosix]),
        tests(
            "RPC",
            ["ConnectionAdmission", "PortFixture", "RPCFraming", "StateMachines", nioCore, nioEmbedded, nioPosix]),
        module(
            "GossipNetwork", in: "Libraries",
            ["CPlatformCalls", "ConnectionAdmission", "Gossip", "RPC", "StateMachines", nioCore, nioPosix]),
        tests("GossipNetwork", ["Gossip", "PortFixture", "RPC", "StateMachines", nioCore, nioPosix]),
        module("AsyncCoordinator", in: "Libraries", ["Causality", "Coordinator", "StateMachines"]),
        tests("AsyncCoordinator", ["Causality", "Coordinator", "StateMachines"]),
        module(
            "NodeSecurity", in: "Interfaces",
            [
                "AccessControl", "ClusterSecrets", "ConnectionAdmission", "NodeControl", "NodeGate", "RPC",
                "RPCFraming", "StateMachines", "Storage", logging, nioCore,
            ]),
        tests(
            "NodeSecurity",
            ["AccessControl", "ClusterSecrets", "NodeControl", "NodeGate", logging, nioCore, nioEmbedded]),
        module(
            "ClusterClient", in: "Client",
            [
                "AccessControl", "Causality", "ClusterMessages", "ClusterSecrets", "Coordinator", "KeyQueries", "RPC",
                "RPCFraming", "RequestTracing", "Ring", "StateMachines", logging, metrics, nioCore, nioPosix,
                serviceLifecycle, tracing,
                .product(
                    name: "Configuration", package: "swift-configuration", condition: .when(traits: ["ConfigReader"])),
            ]),
        tests(
            "ClusterClient",
            [
                "Causality", "ClusterMessages", "Coordinator", "Hashing", "KeyQueries", "PortFixture", "RPC",
                "RPCFraming", "Ring", "StateMachines", logging, metricsTestKit, nioCore, nioPosix,
            ]),
        module(
            "ClusterLoadGenerator", in: "Verification",
            [
                "Causality", "ClusterMessages", "Coordinator", "Hashing", "KeyQueries", "RPC", "RPCFraming",
                "StateMachines", histogram, logging, nioCore, nioPosix,
            ]),
        tests(
            "ClusterLoadGenerator",
            [
                "Causality", "ClusterMessages", "Coordinator", "KeyQueries", "PortFixture", "RPC", "RPCFraming", "Ring",
                "StateMachines", logging, nioCore, nioPosix,
            ]),
        .target(name: "CEmbeddedFiles", path: "Modules/Support/CEmbeddedFiles"),
        module("HTTPPosting", in: "Support", ["StateMachines", nioCore, nioHTTP1, nioPosix]),
        tests("HTTPPosting", ["PortFixture", "StateMachines", nioCore, nioPosix]),
        module("HTTPServing", in: "Interfaces", ["ConnectionAdmission", "StateMachines", nioCore, nioHTTP1]),
        tests(
            "HTTPServing",
            ["ConnectionAdmission", "StateMachines", nioCore, nioEmbedded, nioHTTP1, nioPosix, serviceLifecycle]),
        module(
            "NodeHTTPAPI", in: "Interfaces",
            [
                "AccessControl", "CEmbeddedFiles", "CSystemZlib", "Causality", "ClusterMessages", "ConnectionAdmission",
                "Coordinator", "DynamoProtocol", "Gossip", "HTTPServing", "JSONText", "KeyQueries", "NodeControl",
                "NodeGate", "NodeMetrics", "RedisCommands", "ReplicaSync", "RequestTracing", "Ring", "RowGroups",
                "StateMachines", nioCore, nioHTTP1, serviceLifecycle, tracing,
            ], excluding: ["openapi.json", "Dashboard/Page"]),
        tests(
            "NodeHTTPAPI",
            [
                "AccessControl", "Causality", "ClusterMessages", "ClusterSecrets", "ConnectionAdmission", "Coordinator",
                "HTTPServing", "KeyQueries", "NodeControl", "NodeGate", "RequestTracing", "Ring", "StateMachines",
                "TraceExport", logging, nioCore, nioEmbedded, nioHTTP1, nioPosix, serviceLifecycle, tracing,
            ]),
        module(
            "RedisCommands", in: "Databases",
            [
                "Causality", "Consensus", "Coordinator", "Hashing", "JSONText", "PlantedBugs", "RDBFormat", "RowGroups",
                "StateMachines", deque,
            ]),
        tests(
            "RedisCommands",
            ["Causality", "Coordinator", "RDBFormat", "RowGroups", "StateMachines"], excluding: ["Cases"]),
        module(
            "GroupKinds", in: "Node",
            [
                "Causality", "ClusterArchive", "ClusterMessages", "GroupSnapshots", "RedisCommands", "RowGroups",
                "Standby", "StateMachines", "Storage", "TableEngine",
            ]),
        // Loads Lua at run time, and keeps its longjmp away from Swift.
        .target(name: "CLua", path: "Modules/Support/CLua"),
        module(
            "RedisScripts", in: "Databases",
            ["CLua", "Causality", "Coordinator", "RedisCommands", "RowGroups", "StateMachines", nioPosix]),
        tests("RedisScripts", ["Coordinator", "RedisCommands", "StateMachines"], excluding: ["replies.txt"]),
        module(
            "NodeRedisAPI", in: "Interfaces",
            [
                "Causality", "ClusterMessages", "ConnectionAdmission", "Coordinator", "Hashing", "KeyQueries",
                "NodeControl", "NodeGate", "NodeMetrics", "RedisCommands", "RedisScripts", "RequestTracing",
                "RowGroups", "StateMachines", deque, nioCore, serviceLifecycle, tracing,
            ]),
        tests(
            "NodeRedisAPI",
            [
                "AccessControl", "Causality", "ClusterMessages", "ConnectionAdmission", "Consensus", "Coordinator",
                "KeyQueries", "NodeControl", "NodeGate", "NodeMetrics", "RedisCommands", "RedisScripts",
                "RequestTracing", "RowGroups", "StateMachines", inMemoryTracing, nioCore, nioEmbedded, tracing,
            ], excluding: ["Cases"]),
        module("ProcessOutput", in: "Support", ["JSONText", deque, logging]),
        tests("ProcessOutput", [logging]),
        // Layer 6
        module(
            "NodeRuntime", in: "Node",
            [
                "AccessControl", "ArchivePlaces", "CSystemMemory", "Causality", "ClusterArchive", "ClusterBackup",
                "ClusterMessages", "ClusterSecrets", "ConnectionAdmission", "Consensus", "Coordinator",
                "DynamoProtocol", "Gossip", "GossipNetwork", "GroupKinds", "GroupSnapshots", "Hashing", "KeyQueries",
                "LoadControl", "NodeControl", "NodeGate", "NodeMetrics", "NodeRequests", "NodeSecurity", "PosixDisk",
                "RPC", "RPCFraming", "RedisCommands", "RedisScripts", "ReplicaSync", "RequestTracing", "Ring",
                "RowGroups", "Standby", "StateMachines", "Storage", "TableEngine", "TableItems", "VirtualDisk", deque,
                logging, metrics, nioCore, nioPosix, tracing,
            ]),
        tests(
            "NodeRuntime",
            [
                "ArchivePlaces", "Causality", "ClusterArchive", "ClusterBackup", "ClusterMessages",
                "ConnectionAdmission", "Consensus", "Coordinator", "Gossip", "GroupKinds", "GroupSnapshots", "Hashing",
                "IdealComponents", "KeyQueries", "NodeControl", "NodeGate", "NodeMetrics", "NodeRequests",
                "PortFixture", "PosixDisk", "RPC", "RPCFraming", "RedisCommands", "RedisScripts", "ReplicaSync",
                "RequestTracing", "Ring", "RowGroups", "Standby", "StateMachines", "Storage", "StoreFixture",
                "TableEngine", "TableItems", "VirtualDisk", inMemoryTracing, logging, nioCore, nioEmbedded, nioPosix,
                tracing,
            ]),
        module(
            "NodeSettings", in: "Node",
            [
                "ClusterSecrets", "Coordinator", "NodeControl", "NodeRuntime", "ProcessOutput", "RequestTracing",
                "Ring", "StateMachines", "Storage", logging, yams,
            ]),
        tests(
            "NodeSettings",
            [
                "Coordinator", "NodeControl", "NodeRuntime", "ProcessOutput", "RequestTracing", "StateMachines",
                "Storage", logging,
            ]),
        module(
            "Toystore", in: "Client",
            [
                "Causality", "ClusterClient", "ClusterMessages", "Coordinator", "KeyQueries", "NodeControl", "NodeGate",
                "NodeRuntime", "RequestTracing", "StateMachines", "Storage", logging, serviceLifecycle,
            ]),
        tests(
            "Toystore",
            [
                "Causality", "Coordinator", "Hashing", "NodeControl", "NodeGate", "NodeRequests", "NodeRuntime", "RPC",
                "RPCFraming", "StateMachines", inMemoryTracing, logging, metricsTestKit, nioCore, nioPosix,
                serviceLifecycle, tracing,
            ]),
        module(
            "ClusterSimulator", in: "Verification",
            [
                "AccessControl", "Causality", "ClusterArchive", "ClusterBackup", "ClusterMessages", "Consensus",
                "Coordinator", "Gossip", "GroupKinds", "GroupSnapshots", "Hashing", "Histories", "IdealComponents",
                "KeyQueries", "LoadControl", "NodeControl", "NodeRequests", "PlantedBugs", "ProcessOutput",
                "RPCFraming", "RedisCommands", "ReplicaSync", "Ring", "RowGroups", "SimulatedNode", "Standby",
                "StateMachines", "Storage", "TableEngine", "TableItems", "TableTriggers", "VirtualDisk", "VirtualTime",
                deque,
            ]),
        tests(
            "ClusterSimulator",
            [
                "Causality", "Coordinator", "Gossip", "Histories", "PlantedBugs", "RPCFraming", "Ring", "SimulatedNode",
                "StateMachines", "Storage", "VirtualTime",
            ]),
        module(
            "ModelChecker", in: "Verification",
            [
                "Causality", "Consensus", "Coordinator", "Hashing", "NodeControl", "NodeRequests", "RPCFraming",
                "ReplicaSync", "Ring", "SimulatedNode", "StateMachines", "Storage", "VirtualDisk",
            ]),
        tests("ModelChecker"),
        // Functions for memory that Swift does not show.
        .target(name: "CSystemMemory", path: "Modules/Support/CSystemMemory"),
        module(
            "NodeDaemon", in: "Node",
            [
                "CSystemMemory", "NodeControl", "NodeHTTPAPI", "NodeRedisAPI", "NodeRuntime", "NodeSettings",
                "ProcessOutput", "RequestTracing", "StateMachines", "TraceExport", logging, serviceLifecycle,
                unixSignals,
            ]),
        tests(
            "NodeDaemon",
            [
                "AccessControl", "Causality", "ClusterArchive", "ClusterBackup", "ClusterClient", "ClusterMessages",
                "ClusterSecrets", "ConnectionAdmission", "Coordinator", "DynamoProtocol", "GroupSnapshots",
                "KeyQueries", "LoadControl", "NodeControl", "NodeGate", "NodeHTTPAPI", "NodeRedisAPI", "NodeRuntime",
                "NodeSettings", "RPC", "RPCFraming", "RedisCommands", "ReplicaSync", "Ring", "RowGroups", "Standby",
                "StateMachines", "TableItems", "Toystore", logging, nioCore, nioPosix,
            ]),
        // Creates a network device, which takes a structure that Swift does not show.
        .target(name: "CTunDevice", path: "Modules/Support/CTunDevice"),
        module(
            "Teardown", in: "Verification",
            [
                "CTunDevice", "Causality", "ClusterClient", "ClusterMessages", "Coordinator", "Histories",
                "ProcessOutput", "RPC", "RPCFraming", "StateMachines", "ZlibDeflate", heap, nioCore, nioHTTP1, nioPosix,
                subprocess,
            ]),
        tests(
            "Teardown",
            [
                "Causality", "ClusterClient", "ClusterMessages", "Consensus", "Coordinator", "Histories",
                "StateMachines", nioCore, nioHTTP1, subprocess,
            ]),
        // Adapters. Their tests are in Modules/Adapters/Package.swift, which turns the trait on.
        module(
            "ToystoreHummingbird", in: "Adapters/Sources",
            [
                "Causality", "ClusterClient", "StateMachines",
                .product(name: "Hummingbird", package: "hummingbird", condition: .when(traits: ["Hummingbird"])),
            ]),
        module("ToystoreSessions", in: "Adapters/Sources", ["Causality", "ClusterClient", "StateMachines"]),
        module(
            "CommandSupport", in: "CommandLine",
            [
                "AccessControl", "Causality", "ClusterArchive", "ClusterBackup", "ClusterClient", "ClusterMessages",
                "Coordinator", "DynamoProtocol", "GroupKinds", "GroupSnapshots", "JSONText", "KeyQueries",
                "NodeControl", "ProcessOutput", "RPC", "RedisCommands", "ReplicaSync", "Ring", "RowGroups", "Standby",
                "StateMachines", "TableEngine", "TableItems", argumentParser, nioLocks,
            ]),
        module(
            "DataExports", in: "CommandLine",
            [
                "CSystemZlib", "Causality", "ClusterBackup", "ClusterClient", "CommandSupport", "Coordinator",
                "Hashing", "ProcessOutput", "RedisCommands", "Ring", "StateMachines",
            ]),
        module(
            "DataBackups", in: "CommandLine",
            [
                "AccessControl", "ArchivePlaces", "Causality", "ClusterArchive", "ClusterBackup", "ClusterClient",
                "ClusterMessages", "CommandSupport", "Coordinator", "DataExports", "DynamoProtocol", "GroupSnapshots",
                "NodeControl", "NodeSecurity", "PosixDisk", "ProcessOutput", "RedisCommands", "ReplicaSync", "Ring",
                "Standby", "StateMachines", "Storage", "TableEngine", "TableItems", argumentParser,
            ]),
        module(
            "RedisImports", in: "CommandLine",
            [
                "Causality", "ClusterBackup", "ClusterClient", "ClusterSecrets", "CommandSupport", "Coordinator",
                "DataExports", "ProcessOutput", "RDBFormat", "RedisCommands", "StateMachines", argumentParser, nioCore,
                nioLocks, nioPosix, nioSSL,
            ]),
        // Executables
        executable(
            "toystore-node", in: "Executables/toystore-node",
            [
                "NodeDaemon", "NodeSettings", "ProcessOutput", "StateMachines", argumentParser,
                // It has the list of the bugs.
                .target(name: "ClusterSimulator", condition: .when(traits: ["PlantedBugs"])),
            ]),
        tests("toystore-node", ["NodeSettings", argumentParser]),
        // Forks, which Swift cannot do.
        .target(name: "CCommandKeeper", path: "Modules/Support/CCommandKeeper"),
        executable(
            "toystore", in: "Executables/toystore",
            [
                "AccessControl", "ArchivePlaces", "CCommandKeeper", "CPlatformCalls", "Causality", "ClusterArchive",
                "ClusterBackup", "ClusterClient", "ClusterMessages", "ClusterSecrets", "CommandSupport", "Coordinator",
                "DataBackups", "DataExports", "DynamoProtocol", "GroupKinds", "HTTPPosting", "KeyQueries",
                "NodeControl", "PosixDisk", "ProcessOutput", "RPCFraming", "RedisCommands", "RedisImports", "Ring",
                "Standby", "StateMachines", "Storage", "TableEngine", "TableTriggers", argumentParser, heap, nioCore,
                nioHTTP1, nioLocks, nioPosix, nioSSL,
            ]),
        .target(
            name: "toystore-cluster-programs", dependencies: ["toystore-node", "toystore"],
            path: "Executables/toystore-cluster-programs"),
        // Not toystoreTests, which is ToystoreTests where case does not count in a file's name.
        .testTarget(
            name: "toystore-commandTests",
            dependencies: [
                "AccessControl", "Causality", "ClusterArchive", "ClusterBackup", "ClusterClient", "ClusterMessages",
                "CommandSupport", "Coordinator", "DataBackups", "DataExports", "GroupSnapshots", "HTTPPosting",
                "IdealComponents", "KeyQueries", "NodeControl", "NodeSecurity", "PosixDisk", "ProcessOutput", "RPC",
                "RPCFraming", "ReplicaSync", "Ring", "Standby", "StateMachines", "Storage", "TableEngine", "TableItems",
                "TableTriggers", "toystore", argumentParser, nioCore, nioPosix,
            ], path: "Tests/toystore-commandTests", swiftSettings: settings),
        executable(
            "toystore-bench", in: "Executables/toystore-bench",
            [
                "ClusterClient", "ClusterLoadGenerator", "ClusterMessages", "Coordinator", "Hashing", "NodeControl",
                "NodeRuntime", "ProcessOutput", "Ring", "StateMachines", "Storage", argumentParser, logging, nioCore,
            ]),
        tests(
            "toystore-bench",
            ["ClusterLoadGenerator", "Coordinator", "NodeRuntime", "Ring", "StateMachines", argumentParser, logging]),
        executable(
            "toystore-sim", in: "Executables/toystore-sim",
            [
                "ClusterSimulator", "Histories", "ModelChecker", "PlantedBugs", "ProcessOutput", "StateMachines",
                argumentParser,
            ]),
        executable(
            "toystore-teardown", in: "Executables/toystore-teardown",
            ["Causality", "Coordinator", "ProcessOutput", "StateMachines", "Teardown", argumentParser, nioCore]),
        tests("toystore-teardown", ["Causality", "Coordinator", "StateMachines", "Teardown", nioCore]),
        // The examples of the documentation, which can only use what other packages can
        .testTarget(
            name: "ExamplesTests",
            dependencies: [
                "Causality", "ClusterClient", "Coordinator", "Gossip", "Hashing", "PosixDisk", "RPC", "Ring",
                "StateMachines", "Storage", "Toystore", "ToystoreSessions", "VirtualDisk", logging, nioCore, nioPosix,
                serviceLifecycle, unixSignals,
            ], path: "Tests/ExamplesTests", packageAccess: false, swiftSettings: settings),
        .testTarget(
            name: "TeardownExamplesTests",
            dependencies: [
                "Causality", "Coordinator", "StateMachines", "Teardown",
            ], path: "Tests/TeardownExamplesTests", packageAccess: false, swiftSettings: settings),
        // Benchmarks
        executable(
            "toystore-cluster-demo", in: "Benchmarks/ClusterDemo",
            [
                "Causality", "ClusterMessages", "Coordinator", "Hashing", "ProcessOutput", "RPC", "RPCFraming",
                "StateMachines", "Teardown", nioCore, nioPosix,
            ]),
        executable(
            "toystore-failover", in: "Benchmarks/Failover", ["ClusterClient", argumentParser], excluding: ["run"]),
        executable(
            "toystore-storage-table", in: "Benchmarks/StorageTable",
            ["Hashing", "PosixDisk", "Ring", "StateMachines", "Storage"]),
        executable(
            "toystore-store-filler", in: "Benchmarks/StoreFiller",
            ["Causality", "Hashing", "NodeControl", "PosixDisk", "Ring", "StateMachines", "Storage"]),
    ],
    swiftLanguageModes: [.v6]
)

// SwiftPM compiles all tests in order to run any. `tools/test` names the targets that it needs.
if let wanted = Context.environment["TEST_TARGETS"]?.split(whereSeparator: \.isWhitespace) {
    package.targets.removeAll { $0.isTest && !wanted.contains($0.name[...]) }
}
