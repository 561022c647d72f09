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
    "NodeSettings", "NodeDashboard", "toystore-node", "toystore-sim", "toystore-teardown",
]

/// An optimized program contains Swift's libraries. It then runs without Swift, and a request takes a tenth less CPU.
let staticLinking: LinkerSetting = .unsafeFlags(
    ["-static-stdlib"]
        + ["CoreFoundation", "_FoundationICU", "_FoundationCShims", "_FoundationCollections", "swiftSynchronization"]
        .map { "-l\($0)" },
    .when(configuration: .release))

func settings(of name: String) -> [SwiftSetting] {
    settings + (unoptimized.contains(name) ? [.unsafeFlags(["-Onone"])] : [])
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
        library("StateMachines"), library("Hashing"), library("VirtualTime"), library("Causality"), library("Ring"),
        library("Gossip"), library("Reconciliation"), library("AntiEntropy"), library("Reaping"),
        library("Coordinator"), library("ReplicaHandoff"), library("Histories"), library("Storage"),
        library("VirtualDisk"), library("WireFormat"), library("ClusterAdministration"),
        library("PosixDisk"), library("GossipNetwork"), library("AsyncCoordinator"),
        library("NodeCore"), library("Backup"),
        library("ConnectionAdmission"), library("AsyncNodeService"), library("RPC"), library("NodeHTTPAPI"),
        library("RequestTracing"), library("TraceExport"), library("NodeDashboard"), library("NodeMetrics"),
        library("NodeRedisAPI"), library("NodeSettings"),
        library("NodeRuntime"),
        library("ClusterClient"),
        library("Toystore"), library("ClusterSimulator"), library("ModelChecker"),
        library("Teardown"), library("ToystoreHummingbird"), library("ToystoreSessions"),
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
        module("StateMachines", in: "Libraries", [nioCore]),
        tests("StateMachines"),
        module("Hashing", in: "Libraries", ["StateMachines"]),
        tests("Hashing", ["StateMachines"]),
        module("RPCFraming", in: "Libraries", ["StateMachines"]),
        module("JSONText", in: "Support"),
        tests("JSONText"),
        module("VirtualTime", in: "Verification", [heap]),
        tests("VirtualTime", ["StateMachines"]),
        // Layer 1
        module("Causality", in: "Libraries", ["PlantedBugs", "StateMachines", "Hashing"]),
        tests("Causality", ["StateMachines", "Hashing", "ClusterSimulator"]),
        module("Ring", in: "Libraries", ["PlantedBugs", "StateMachines", "Hashing", heap]),
        tests("Ring", ["StateMachines", "Hashing"]),
        module("Gossip", in: "Libraries", ["PlantedBugs", "StateMachines"]),
        tests("Gossip", ["StateMachines", "VirtualTime"]),
        module("Reconciliation", in: "Node", ["Hashing"]),
        tests("Reconciliation", ["StateMachines"]),
        module("RDBFormat", in: "Databases", ["StateMachines"]),
        tests("RDBFormat", ["StateMachines"]),
        // Layer 2
        module("Coordinator", in: "Libraries", ["PlantedBugs", "StateMachines", "Ring", "Causality"]),
        tests("Coordinator", ["StateMachines", "Ring", "Causality"]),
        module(
            "ReplicaHandoff", in: "Node", ["PlantedBugs", "StateMachines", "Ring", "Causality", "Reconciliation"]),
        tests("ReplicaHandoff", ["StateMachines", "VirtualTime", "Ring", "Causality", "WireFormat"]),
        module(
            "AntiEntropy", in: "Node",
            ["PlantedBugs", "StateMachines", "Hashing", "Ring", "Causality", "Reconciliation", "ReplicaHandoff"]),
        tests(
            "AntiEntropy",
            [
                "StateMachines", "Hashing", "Ring", "Causality", "Reconciliation", "ReplicaHandoff", "Storage",
                "VirtualDisk", "NodeCore", "StoreFixture",
            ]),
        module("Consensus", in: "Node", ["PlantedBugs", "StateMachines", "Causality", "Coordinator"]),
        tests("Consensus", ["StateMachines", "Causality", "Coordinator"]),
        module("Reaping", in: "Node", ["PlantedBugs", "StateMachines", "Ring", "Causality", "ReplicaHandoff"]),
        tests("Reaping", ["StateMachines", "Ring", "Causality", "ReplicaHandoff"]),
        module("ClusterAdministration", in: "Client", ["StateMachines", "Causality"]),
        tests("ClusterAdministration"),
        module("AccessControl", in: "Interfaces", ["PlantedBugs", "StateMachines"]),
        tests("AccessControl", ["StateMachines"]),
        module("LoadControl", in: "Node", ["PlantedBugs", "StateMachines", deque, heap]),
        tests("LoadControl", ["StateMachines"]),
        // Layer 3
        module("Histories", in: "Verification", ["StateMachines", "Hashing", "Causality", "Coordinator"]),
        tests("Histories", ["StateMachines", "Causality", "Coordinator"]),
        module(
            "Storage", in: "Libraries",
            ["CSystemMemory", "PlantedBugs", "StateMachines", "Hashing", "Causality", "Ring"]),
        tests("Storage", ["StateMachines", "Hashing", "Causality", "Ring", "VirtualDisk", "PosixDisk"]),
        module("VirtualDisk", in: "Libraries", ["StateMachines", "Storage"]),
        tests("VirtualDisk", ["StateMachines", "Storage"]),
        // zlib is the system's: zlib1g-dev on Debian.
        .systemLibrary(
            name: "CSystemZlib", path: "Modules/Support/CSystemZlib", pkgConfig: "zlib",
            providers: [.apt(["zlib1g-dev"])]),
        module(
            "WireFormat", in: "Client",
            [
                "StateMachines", "Hashing", "Causality", "Ring", "Gossip", "Coordinator", "Reconciliation",
                "ReplicaHandoff", "AntiEntropy", "Reaping", "ClusterAdministration", "CSystemZlib", "Consensus",
                "RPCFraming",
            ]),
        tests(
            "WireFormat",
            [
                "StateMachines", "Hashing", "Causality", "Ring", "Gossip", "Coordinator", "Reconciliation",
                "ReplicaHandoff", "AntiEntropy", "Reaping", "CSystemZlib", "Consensus", "ClusterAdministration",
            ]),
        module(
            "KeyQueries", in: "Client",
            ["StateMachines", "Hashing", "Causality", "Ring", "Coordinator", "WireFormat"]),
        tests("KeyQueries", ["StateMachines", "Causality", "Ring", "Coordinator"]),
        module(
            "RowGroups", in: "Databases",
            ["PlantedBugs", "StateMachines", "Hashing", "Causality", "Coordinator", "WireFormat"]),
        tests("RowGroups", ["StateMachines", "Causality", "Coordinator"]),
        module("TableItems", in: "Databases", ["StateMachines"]),
        tests("TableItems", ["StateMachines"]),

        // Layer 4
        module(
            "TableEngine", in: "Databases",
            ["PlantedBugs", "StateMachines", "Hashing", "Causality", "RowGroups", "TableItems", heap]),
        tests("TableEngine", ["StateMachines", "Causality", "RowGroups", "TableItems", "IdealComponents"]),
        module(
            "DynamoProtocol", in: "Databases",
            ["StateMachines", "Hashing", "JSONText", "Ring", "RowGroups", "TableItems", "TableEngine"]),
        tests(
            "DynamoProtocol", ["StateMachines", "Ring", "RowGroups", "TableItems", "TableEngine", "IdealComponents"]),
        module(
            "NodeCore", in: "Node",
            [
                "KeyQueries", "PlantedBugs", "StateMachines", "Hashing", "Causality", "Ring", "Gossip", "Coordinator",
                "Reconciliation", "ReplicaHandoff", "AntiEntropy", "Reaping", "Storage", "WireFormat",
                "ClusterAdministration", "Consensus", "RowGroups",
            ]),
        tests(
            "NodeCore",
            [
                "KeyQueries", "StateMachines", "Hashing", "Causality", "Ring", "Gossip", "Coordinator",
                "ReplicaHandoff", "Storage",
                "AntiEntropy", "Reaping", "VirtualDisk", "WireFormat", "StoreFixture", "ClusterSimulator", "Histories",
                "VirtualTime", "Consensus", "RowGroups", "GroupKinds", "RedisCommands", "TableEngine", "TableItems",
                "IdealComponents",
            ], excluding: ["Traces"]),
        .target(
            name: "StoreFixture", dependencies: ["StateMachines", "Causality", "Ring", "Storage", "NodeCore"],
            path: "Tests/StoreFixture", swiftSettings: settings),
        .target(name: "PortFixture", path: "Tests/PortFixture", swiftSettings: settings),
        module(
            "Backup", in: "Backups",
            ["PlantedBugs", "StateMachines", "Hashing", "Causality", "Ring", "ReplicaHandoff", "Storage", "WireFormat"]),
        tests("Backup", ["StateMachines", "Hashing", "Causality", "Ring", "ReplicaHandoff", "Storage", "VirtualDisk"]),
        module(
            "GroupSnapshots", in: "Backups",
            ["PlantedBugs", "StateMachines", "Causality", "RowGroups", "TableEngine", "TableItems"]),
        tests("GroupSnapshots", ["StateMachines", "RowGroups", "TableEngine", "TableItems", "IdealComponents"]),
        module(
            "ClusterArchive", in: "Backups",
            [
                "Causality", "Coordinator", "GroupSnapshots", "Hashing", "KeyQueries", "NodeCore", "PlantedBugs",
                "Ring", "RowGroups", "StateMachines", "TableEngine", "TableItems", "WireFormat", deque,
            ]),
        module(
            "Standby", in: "Backups",
            [
                "Backup", "Causality", "ClusterArchive", "Coordinator", "DynamoProtocol", "GroupSnapshots", "Hashing",
                "KeyQueries", "NodeCore", "PlantedBugs", "ReplicaHandoff", "Ring", "RowGroups", "StateMachines",
                "TableEngine", "TableItems",
            ]),
        module(
            "StandbyFollowing", in: "Backups",
            [
                "Backup", "Causality", "ClusterArchive", "Coordinator", "GroupSnapshots", "KeyQueries", "PlantedBugs",
                "ReplicaHandoff", "Ring", "Standby", "StateMachines", "TableEngine", "TableItems",
            ]),
        module(
            "TableBackups", in: "Backups",
            [
                "Causality", "ClusterArchive", "DynamoProtocol", "GroupSnapshots", "Standby", "StateMachines",
                "TableEngine", "TableItems",
            ]),
        tests(
            "ClusterArchive",
            [
                "StateMachines", "TableItems", "GroupSnapshots", "Backup", "Causality", "Coordinator", "DynamoProtocol",
                "Hashing", "GroupKinds", "NodeCore", "KeyQueries", "RedisCommands", "ReplicaHandoff", "Ring",
                "RowGroups",
                "TableEngine", "IdealComponents", "Standby", "StandbyFollowing", "TableBackups",
            ]),
        module(
            "TableTriggers", in: "Databases",
            ["PlantedBugs", "StateMachines", "Causality", "GroupSnapshots", "TableEngine", "TableItems"]),
        tests("TableTriggers", ["GroupSnapshots", "TableEngine", "IdealComponents"]),
        module(
            "IdealComponents", in: "Verification",
            [
                "StateMachines", "VirtualTime", "Causality", "Coordinator", "KeyQueries", "RowGroups", "TableItems",
                "TableEngine", "GroupSnapshots", "ClusterArchive", "TableTriggers",
            ]),
        // The libraries' system calls, so that their Swift is the same on all platforms.
        .target(name: "CPlatformCalls", path: "Modules/Support/CPlatformCalls"),
        module("PosixDisk", in: "Libraries", ["CPlatformCalls", "StateMachines", "Storage", nioPosix]),
        tests("PosixDisk", ["StateMachines", "Storage"]),
        // Layer 5
        module(
            "RequestTracing", in: "Client", ["StateMachines", "Causality", "Coordinator", "WireFormat", tracing]),
        tests("RequestTracing", ["StateMachines", "WireFormat", tracing, inMemoryTracing]),
        module(
            "TraceExport", in: "Node",
            ["StateMachines", "RequestTracing", "HTTPPosting", tracing, logging, serviceLifecycle]),
        tests("TraceExport", ["StateMachines", "WireFormat", "RequestTracing", tracing, logging]),
        module("AsyncNodeService", in: "Node", ["StateMachines", "Coordinator", "NodeCore"]),
        tests("AsyncNodeService"),
        module(
            "NodeMetrics", in: "Node",
            [
                "StateMachines", "Ring", "Gossip", "Coordinator", "ReplicaHandoff", "AntiEntropy", "Reaping", "Storage",
                "WireFormat", "NodeCore", metrics,
            ]),
        tests(
            "NodeMetrics",
            ["StateMachines", "Causality", "Ring", "Coordinator", "Storage", "WireFormat", "NodeCore", metricsTestKit]),
        module(
            "ClusterSecrets", in: "Interfaces",
            ["AccessControl", "CPlatformCalls", nioCore, nioTLS, nioSSL, crypto, x509, asn1]),
        tests("ClusterSecrets", [nioSSL, "AccessControl", nioCore, nioEmbedded, x509, asn1]),
        module(
            "ArchivePlaces", in: "Backups",
            [
                "StateMachines", "Causality", "AccessControl", "Storage", "PosixDisk", "GroupSnapshots",
                "ClusterArchive",
                "ClusterSecrets", nioCore, nioPosix, nioHTTP1, nioLocks, nioSSL, crypto, httpClient,
            ]),
        tests("ArchivePlaces", ["ClusterArchive", nioCore, nioPosix, nioHTTP1, nioLocks]),
        module(
            "NodeGate", in: "Interfaces",
            [
                "KeyQueries", "StateMachines", "AccessControl", "LoadControl", "Causality", "Coordinator", "NodeCore",
                "RowGroups", "AsyncNodeService", nioCore, tracing, "TableEngine", "DynamoProtocol", "NodeMetrics",
            ]),
        module(
            "NodeDynamoAPI", in: "Interfaces",
            ["Coordinator", "DynamoProtocol", "TableEngine", "NodeGate", "NodeMetrics", nioCore]),
        module(
            "ConnectionAdmission", in: "Libraries",
            ["CPlatformCalls", "StateMachines", nioCore, nioPosix]),
        tests("ConnectionAdmission", ["StateMachines", nioCore, nioPosix, nioEmbedded]),
        module(
            "RPC", in: "Libraries",
            ["CPlatformCalls", "StateMachines", "RPCFraming", "ConnectionAdmission", nioCore, nioPosix, logging]),
        tests(
            "RPC",
            ["StateMachines", "WireFormat", "ConnectionAdmission", "PortFixture", nioCore, nioPosix, nioEmbedded]),
        module(
            "GossipNetwork", in: "Libraries",
            ["CPlatformCalls", "StateMachines", "Gossip", "ConnectionAdmission", "RPC", nioCore, nioPosix]),
        tests("GossipNetwork", ["StateMachines", "Gossip", "RPC", "PortFixture", nioCore, nioPosix]),
        module("AsyncCoordinator", in: "Libraries", ["StateMachines", "Causality", "Coordinator"]),
        tests("AsyncCoordinator", ["StateMachines", "Causality", "Coordinator"]),
        module(
            "NodeSecurity", in: "Interfaces",
            [
                "StateMachines", "AccessControl", "Storage", "WireFormat", "NodeCore", "ClusterSecrets", "NodeGate",
                "ConnectionAdmission", "RPC", nioCore, logging,
            ]),
        tests(
            "NodeSecurity", ["AccessControl", "ClusterSecrets", "NodeCore", "NodeGate", nioCore, nioEmbedded, logging]),
        module(
            "ClusterClient", in: "Client",
            [
                "KeyQueries", "AccessControl", "ClusterSecrets", "StateMachines", "Causality", "Coordinator",
                "WireFormat", "RPC",
                nioCore, nioPosix, logging,
                "RequestTracing", tracing, "Ring", "ClusterAdministration", metrics, serviceLifecycle,
                .product(
                    name: "Configuration", package: "swift-configuration", condition: .when(traits: ["ConfigReader"])),
            ]),
        tests(
            "ClusterClient",
            [
                "StateMachines", "Hashing", "Causality", "Ring", "Coordinator", "WireFormat", "RPC", nioCore, nioPosix,
                logging, metricsTestKit, "KeyQueries", "PortFixture",
            ]),
        module(
            "ClusterLoadGenerator", in: "Verification",
            [
                "StateMachines", "Hashing", "Causality", "Coordinator", "KeyQueries", "WireFormat", "RPC", nioCore,
                nioPosix,
                logging, histogram,
            ]),
        tests(
            "ClusterLoadGenerator",
            [
                "StateMachines", "Causality", "Coordinator", "KeyQueries", "Ring", "WireFormat", "RPC", "PortFixture",
                nioCore, nioPosix, logging,
            ]),
        .target(name: "CEmbeddedFiles", path: "Modules/Support/CEmbeddedFiles"),
        module("NodeDashboard", in: "Interfaces", ["CEmbeddedFiles"], excluding: ["Page"]),
        module("HTTPPosting", in: "Support", ["StateMachines", nioCore, nioPosix, nioHTTP1]),
        tests("HTTPPosting", ["StateMachines", "PortFixture", nioCore, nioPosix]),
        module("HTTPServing", in: "Interfaces", ["StateMachines", "ConnectionAdmission", nioCore, nioHTTP1]),
        tests(
            "HTTPServing",
            ["StateMachines", "ConnectionAdmission", nioCore, nioHTTP1, nioEmbedded, nioPosix, serviceLifecycle]),
        module(
            "NodeHTTPAPI", in: "Interfaces",
            [
                "KeyQueries", "StateMachines", "Causality", "Coordinator", "NodeCore", "AsyncNodeService",
                "ConnectionAdmission", "HTTPServing", "JSONText",
                nioHTTP1, nioCore, "NodeGate", serviceLifecycle, "WireFormat", "RequestTracing", tracing,
                "Ring", "Gossip", "ReplicaHandoff", "NodeDashboard", "NodeMetrics",
                "AccessControl", "DynamoProtocol", "CSystemZlib", "RedisCommands", "RowGroups", "NodeDynamoAPI",
                "CEmbeddedFiles",
            ], excluding: ["openapi.json"]),
        tests(
            "NodeHTTPAPI",
            [
                "StateMachines", "Causality", "Coordinator", "Ring", "NodeCore", "ConnectionAdmission", nioHTTP1,
                serviceLifecycle, nioCore, nioPosix, nioEmbedded, logging, "RequestTracing", "TraceExport", tracing,
                "NodeDashboard", "NodeGate", "KeyQueries", "HTTPServing", "JSONText", "AccessControl", "ClusterSecrets",
            ]),
        module(
            "RedisCommands", in: "Databases",
            [
                "StateMachines", "Causality", "Coordinator", "Consensus", "JSONText", "Hashing", "RowGroups",
                "RDBFormat", "PlantedBugs", deque,
            ]),
        tests(
            "RedisCommands", ["StateMachines", "Causality", "Coordinator", "RowGroups", "RDBFormat"],
            excluding: ["Cases"]),
        module(
            "GroupKinds", in: "Node",
            [
                "StateMachines", "Causality", "ClusterAdministration", "RowGroups", "TableEngine", "GroupSnapshots",
                "RedisCommands", "ClusterArchive", "Storage", "Standby",
            ]),
        // Loads Lua at run time, and keeps its longjmp away from Swift.
        .target(name: "CLua", path: "Modules/Support/CLua"),
        module(
            "RedisScripts", in: "Databases",
            ["CLua", "StateMachines", "Causality", "Coordinator", "RowGroups", "RedisCommands", nioPosix]),
        tests("RedisScripts", ["StateMachines", "Coordinator", "RedisCommands"], excluding: ["replies.txt"]),
        module(
            "NodeRedisAPI", in: "Interfaces",
            [
                "KeyQueries", "StateMachines", "Causality", "Coordinator", "NodeCore", "NodeMetrics", "RedisCommands",
                "RedisScripts", "RowGroups",
                "ConnectionAdmission", "NodeGate", nioCore, serviceLifecycle, "RequestTracing", tracing, deque,
            ]),
        tests(
            "NodeRedisAPI",
            [
                "StateMachines", "Causality", "Coordinator", "NodeCore", "ConnectionAdmission", nioCore, nioEmbedded,
                "RequestTracing", tracing, inMemoryTracing, "NodeGate", "Consensus", "RedisCommands", "RedisScripts",
                "KeyQueries", "AccessControl", "RowGroups", "NodeMetrics",
            ], excluding: ["Cases"]),
        module("ProcessOutput", in: "Support", ["JSONText", deque, logging]),
        tests("ProcessOutput", [logging]),
        // Layer 6
        module(
            "NodeRuntime", in: "Node",
            [
                "KeyQueries", "StateMachines", "Hashing", "Causality", "Ring", "Gossip", "Coordinator",
                "ReplicaHandoff", "Storage", "NodeDynamoAPI",
                "AntiEntropy", "Reaping", "VirtualDisk", "WireFormat", "NodeCore", "Backup", "DynamoProtocol",
                "PosixDisk", "ConnectionAdmission", "RPC", nioCore, nioPosix, logging, "RequestTracing", tracing,
                "NodeMetrics", metrics, "NodeGate", "Consensus", "RedisScripts", "AccessControl", "ClusterSecrets",
                "NodeSecurity", "LoadControl", "CSystemMemory", "RedisCommands", "RowGroups", "TableEngine",
                "GroupKinds", deque, "ClusterArchive", "GroupSnapshots", "TableItems", "ArchivePlaces", "GossipNetwork",
                "Standby", "TableBackups", "RPCFraming",
            ]),
        tests(
            "NodeRuntime",
            [
                "StateMachines", "Causality", "Coordinator", "Gossip", "Ring", "Storage", "VirtualDisk", "PosixDisk",
                "NodeCore", "AsyncNodeService", "RPC", "StoreFixture", "PortFixture", "Backup", "ReplicaHandoff",
                "WireFormat", "KeyQueries", "NodeGate", "NodeMetrics", nioCore, nioEmbedded, "TableEngine",
                nioPosix, logging, "RequestTracing", tracing, inMemoryTracing, "Hashing", "RedisCommands", "RowGroups",
                "TableItems", "ArchivePlaces", "ClusterArchive", "GroupSnapshots", "ConnectionAdmission",
                "IdealComponents", "Standby",
            ]),
        module(
            "NodeSettings", in: "Node",
            [
                "StateMachines", "Ring", "Coordinator", "Storage", "WireFormat", "ProcessOutput", "NodeRuntime",
                logging,
                yams, "RequestTracing", "ClusterSecrets",
            ]),
        tests(
            "NodeSettings",
            ["StateMachines", "Coordinator", "Storage", "NodeRuntime", "ProcessOutput", logging, "RequestTracing"]),
        module(
            "Toystore", in: "Client",
            [
                "KeyQueries", "StateMachines", "Causality", "Coordinator", "Storage", "NodeCore", "AsyncNodeService",
                "ClusterClient",
                "NodeRuntime", "NodeGate", "RPC",
                serviceLifecycle, logging, "RequestTracing",
            ]),
        tests(
            "Toystore",
            [
                "Hashing", "NodeCore", "NodeRuntime", nioCore, nioPosix, serviceLifecycle, logging, tracing,
                inMemoryTracing, metricsTestKit, "NodeGate", "Coordinator", "Causality", "RPC", "WireFormat",
            ]),
        module(
            "ClusterSimulator", in: "Verification",
            [
                "KeyQueries", "PlantedBugs", "StateMachines", "Hashing", "Causality", "Ring", "Gossip", "Coordinator",
                "Consensus", "Reconciliation", "ReplicaHandoff", "AntiEntropy", "Reaping", "Histories",
                "Storage", "VirtualDisk", "WireFormat", "VirtualTime", "NodeCore", "Backup", "ProcessOutput", deque,
                "AccessControl", "LoadControl", "RowGroups", "TableItems", "TableEngine", "RedisCommands", "GroupKinds",
                "ClusterAdministration", "GroupSnapshots", "ClusterArchive", "TableTriggers", "IdealComponents",
                "Standby", "StandbyFollowing",
            ]),
        tests(
            "ClusterSimulator",
            [
                "PlantedBugs", "StateMachines", "VirtualTime", "Causality", "Coordinator", "Gossip", "Histories",
                "Storage",
            ]),
        module(
            "ModelChecker", in: "Verification",
            [
                "StateMachines", "Hashing", "Causality", "Ring", "Coordinator", "Storage", "VirtualDisk", "WireFormat",
                "NodeCore", "Consensus", "ReplicaHandoff",
            ]),
        tests("ModelChecker"),
        // Functions for memory that Swift does not show.
        .target(name: "CSystemMemory", path: "Modules/Support/CSystemMemory"),
        module(
            "NodeDaemon", in: "Node",
            [
                "CSystemMemory", "StateMachines", "ProcessOutput", "NodeSettings", "NodeRuntime", "NodeHTTPAPI",
                serviceLifecycle, unixSignals, logging, "RequestTracing", "TraceExport", "NodeCore", "NodeRedisAPI",
            ]),
        tests(
            "NodeDaemon",
            [
                "KeyQueries", "StateMachines", "Causality", "Coordinator", "Ring", "WireFormat", "NodeCore", "Backup",
                "LoadControl",
                "NodeGate",
                "AsyncNodeService", "ConnectionAdmission", "RPC", "ClusterClient", "NodeHTTPAPI", "NodeRedisAPI",
                "NodeRuntime", "NodeSettings", "Toystore", "AccessControl", "ClusterSecrets", nioCore, nioPosix,
                logging, "DynamoProtocol", "RedisCommands", "RowGroups", "ClusterArchive", "TableItems",
                "ReplicaHandoff", "GroupSnapshots", "Standby",
            ]),
        // Creates a network device, which takes a structure that Swift does not show.
        .target(name: "CTunDevice", path: "Modules/Support/CTunDevice"),
        module(
            "Teardown", in: "Verification",
            [
                "CTunDevice", "StateMachines", "Hashing", "Causality", "Coordinator", "Histories", "WireFormat", "RPC",
                "ClusterAdministration", "ClusterClient", "ProcessOutput", subprocess, heap, nioCore, nioPosix,
                nioHTTP1,
            ]),
        tests(
            "Teardown",
            [
                "StateMachines", "Causality", "Coordinator", "Consensus", "Histories", "ClusterAdministration",
                "ClusterClient", subprocess, nioHTTP1,
            ]),
        // Adapters. Their tests are in Modules/Adapters/Package.swift, which turns the trait on.
        module(
            "ToystoreHummingbird", in: "Adapters/Sources",
            [
                "StateMachines", "Causality", "ClusterClient",
                .product(name: "Hummingbird", package: "hummingbird", condition: .when(traits: ["Hummingbird"])),
            ]),
        module("ToystoreSessions", in: "Adapters/Sources", ["StateMachines", "Causality", "ClusterClient"]),
        module(
            "CommandSupport", in: "CommandLine",
            [
                "AccessControl", "Backup", "Causality", "ClusterArchive", "ClusterClient", "Coordinator",
                "DynamoProtocol", "GroupKinds", "GroupSnapshots", "JSONText", "KeyQueries", "NodeCore", "ProcessOutput",
                "RPC", "RedisCommands", "Ring", "RowGroups", "StateMachines", "TableEngine", "TableItems", "WireFormat",
                argumentParser, nioLocks, "ReplicaHandoff", "Standby",
            ]),
        module(
            "DataExports", in: "CommandLine",
            [
                "Backup", "CSystemZlib", "Causality", "ClusterClient", "CommandSupport", "Coordinator", "Hashing",
                "NodeCore", "ProcessOutput", "RedisCommands", "Ring", "StateMachines",
            ]),
        module(
            "DataBackups", in: "CommandLine",
            [
                "AccessControl", "ArchivePlaces", "Backup", "Causality", "ClusterArchive", "ClusterClient",
                "CommandSupport", "Coordinator", "DataExports", "DynamoProtocol", "GroupSnapshots", "NodeCore",
                "NodeSecurity", "PosixDisk", "ProcessOutput", "RedisCommands", "ReplicaHandoff", "Ring",
                "StateMachines", "Storage", "TableEngine", "TableItems", argumentParser, "Standby", "StandbyFollowing",
            ]),
        module(
            "RedisImports", in: "CommandLine",
            [
                "Backup", "Causality", "ClusterClient", "ClusterSecrets", "CommandSupport", "Coordinator",
                "DataExports", "ProcessOutput", "RDBFormat", "RedisCommands", "StateMachines", argumentParser, nioLocks,
                nioCore, nioPosix, nioSSL,
            ]),
        // Executables
        executable(
            "toystore-node", in: "Executables/toystore-node",
            [
                "PlantedBugs", "StateMachines", "ProcessOutput", "NodeSettings", "NodeDaemon", argumentParser,
                // It has the list of the bugs.
                .target(name: "ClusterSimulator", condition: .when(traits: ["PlantedBugs"])),
            ]),
        tests("toystore-node", ["NodeSettings", argumentParser]),
        // Forks, which Swift cannot do.
        .target(name: "CCommandKeeper", path: "Modules/Support/CCommandKeeper"),
        executable(
            "toystore", in: "Executables/toystore",
            [
                "AccessControl", "ArchivePlaces", "Backup", "CCommandKeeper", "Causality", "ClusterArchive",
                "ClusterClient", "ClusterSecrets", "CommandSupport", "Coordinator", "DataBackups", "DataExports",
                "DynamoProtocol", "GroupKinds", "KeyQueries", "NodeCore", "PosixDisk", "ProcessOutput", "RedisCommands",
                "RedisImports", "Ring", "StateMachines", "Storage", "TableEngine", "TableTriggers", "WireFormat",
                argumentParser, heap, nioLocks, nioCore, nioHTTP1, nioPosix, nioSSL, "StandbyFollowing", "Standby",
                "HTTPPosting",
            ]),
        .target(
            name: "toystore-cluster-programs", dependencies: ["toystore-node", "toystore"],
            path: "Executables/toystore-cluster-programs"),
        // Not toystoreTests, which is ToystoreTests where case does not count in a file's name.
        .testTarget(
            name: "toystore-commandTests",
            dependencies: [
                "toystore", "StateMachines", "Causality", "Coordinator", "WireFormat", "NodeCore", "RPC",
                "ClusterClient", "ProcessOutput", "Backup", "Ring", "ReplicaHandoff", "Storage", nioCore, nioPosix,
                "KeyQueries", "PosixDisk", "AccessControl", "NodeSecurity", "GroupSnapshots", "TableItems",
                "ClusterArchive",
                "TableTriggers", "IdealComponents", "CommandSupport", "DataExports", "DataBackups", "Standby",
                "StandbyFollowing", "HTTPPosting",
            ], path: "Tests/toystore-commandTests", swiftSettings: settings),
        executable(
            "toystore-bench", in: "Executables/toystore-bench",
            [
                "StateMachines", "Hashing", "Ring", "Coordinator", "Storage", "ClusterLoadGenerator", "NodeRuntime",
                "ProcessOutput", "ClusterClient", "WireFormat",
                nioCore, logging,
                argumentParser,
            ]),
        tests(
            "toystore-bench",
            ["StateMachines", "Ring", "ClusterLoadGenerator", "Coordinator", "NodeRuntime", logging, argumentParser]),
        executable(
            "toystore-sim", in: "Executables/toystore-sim",
            [
                "PlantedBugs", "StateMachines", "Histories", "ClusterSimulator", "ModelChecker", "ProcessOutput",
                argumentParser,
            ]),
        executable(
            "toystore-teardown", in: "Executables/toystore-teardown",
            [
                "StateMachines", "Causality", "Coordinator", "Teardown", "ProcessOutput", nioCore, nioPosix,
                argumentParser,
            ]),
        tests(
            "toystore-teardown", ["StateMachines", "Causality", "Coordinator", "Histories", "Teardown", nioCore]),
        // The examples of the documentation, which can only use what other packages can
        .testTarget(
            name: "ExamplesTests",
            dependencies: [
                "StateMachines", "Causality", "Coordinator", "Toystore", nioCore,
            ], path: "Tests/ExamplesTests", packageAccess: false, swiftSettings: settings),
        .testTarget(
            name: "TeardownExamplesTests", dependencies: ["StateMachines", "Causality", "Coordinator", "Teardown"],
            path: "Tests/TeardownExamplesTests", packageAccess: false, swiftSettings: settings),
        // Benchmarks
        executable(
            "toystore-cluster-demo", in: "Benchmarks/ClusterDemo",
            [
                "StateMachines", "Hashing", "Causality", "Coordinator", "WireFormat", "ClusterAdministration", "RPC",
                "Teardown", "ProcessOutput", nioCore, nioPosix,
            ]),
        executable(
            "toystore-failover", in: "Benchmarks/Failover",
            ["StateMachines", "Coordinator", "ClusterClient", argumentParser], excluding: ["run"]),
        executable(
            "toystore-storage-table", in: "Benchmarks/StorageTable",
            ["PosixDisk", "Hashing", "Ring", "StateMachines", "Storage"]),
        executable(
            "toystore-store-filler", in: "Benchmarks/StoreFiller",
            ["Causality", "Hashing", "NodeCore", "PosixDisk", "Ring", "StateMachines", "Storage"]),
    ],
    swiftLanguageModes: [.v6]
)

// SwiftPM compiles all tests in order to run any. `tools/test` names the targets that it needs.
if let wanted = Context.environment["TEST_TARGETS"]?.split(whereSeparator: \.isWhitespace) {
    package.targets.removeAll { $0.isTest && !wanted.contains($0.name[...]) }
}
