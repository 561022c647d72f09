import Hashing
import NodeControl
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import Ring

@Suite("What a node does when it starts")
struct NodeStartTests {
    private static func identity(cluster: String = "toystore") -> NodeIdentity {
        NodeIdentity(node: NodeID(high: 0, low: 1), cluster: cluster, partitions: 1024, replicas: 3, clusterID: 7)
    }

    private static let leader = NewNode(id: NodeID(high: 0, low: 2), name: "n2", host: "10.0.0.2", port: 7400)

    private static func ring(clusterID: UInt64) -> RingConfiguration {
        RingConfiguration(partitions: 1024, replicas: 3, clusterID: clusterID) ?? .standard
    }

    /// The rows of the table.
    private static let directories: [(name: String, contents: DirectoryContents)] = [
        ("nothing", .nothing),
        ("no promise yet", .promise(FormationRecord(node: NodeID(high: 0, low: 1)))),
        ("a promise", .promise(FormationRecord(node: NodeID(high: 0, low: 1), promise: leader))),
        ("a member", .member(identity(), isAlone: false)),
        ("a member alone", .member(identity(), isAlone: true)),
        ("another cluster's", .member(identity(cluster: "other"), isAlone: false)),
        ("no identity", .identityMissing),
        ("no membership", .membershipMissing),
        ("no store", .storeMissing),
        ("a store only", .storeOnly),
    ]

    /// The columns of the table. A new node can join any cluster with the right name, unless its seeds belong to two of
    /// them.
    private static let seeds: [(name: String, findings: [SeedReport.Finding])] = [
        ("none", []),
        ("own", [.itself]),
        ("right", [.member(ring(clusterID: 7), isStarting: false)]),
        ("right, starting", [.member(ring(clusterID: 7), isStarting: true)]),
        ("other name", [.otherName("other")]),
        ("other ID", [.member(ring(clusterID: 8), isStarting: false)]),
        (
            "two IDs",
            [.member(ring(clusterID: 7), isStarting: false), .member(ring(clusterID: 8), isStarting: false)]
        ),
        ("new", [.new, .itself]),
        ("silent", [.silent("connection refused")]),
        ("unresolved", [.silent("the name does not resolve")]),
    ]

    private static func start(_ contents: DirectoryContents, _ findings: [SeedReport.Finding]) -> NodeStart {
        var start = NodeStart(directory: "data", contents: contents, cluster: "toystore")
        start.seeds = findings.enumerated().map { SeedReport(seed: "seed\($0.offset + 1):7400", finding: $0.element) }
        return start
    }

    @Test func `a seed of an old release keeps a new node from forming a cluster, and a member logs it`() {
        let problem = SeedProblem.tooOld(seed: "seed2:7400", reason: "why")
        var new = Self.start(.nothing, [.new, .tooOld("why")])
        new.expected = 2
        #expect(new.outcome == .wait(problem))
        let member = DirectoryContents.member(Self.identity(), isAlone: false)
        #expect(Self.start(member, [.itself, .tooOld("why")]).outcome == .resume([problem]))
        let current = SeedReport.Finding.member(Self.ring(clusterID: 7), isStarting: false)
        #expect(Self.start(.nothing, [.tooOld("why"), current]).outcome == .join(1))
    }

    private static func summary(_ outcome: NodeStart.Outcome) -> String {
        switch outcome {
        case .createCluster: "create"
        case .resume(let remarks): remarks.isEmpty ? "resume" : "resume, log"
        case .join: "join"
        case .createClusterTogether: "create together"
        case .wait: "wait"
        case .refuse: "refuse"
        }
    }

    @Test("The outcome depends on the data directory and on the responses of the seeds")
    func table() {
        let refused = Array(repeating: "refuse", count: 10)
        let new = ["create", "wait", "join", "wait", "refuse", "join", "refuse", "wait", "wait", "wait"]
        let member = [
            "resume", "resume", "resume", "resume", "refuse", "refuse", "resume, log", "resume", "resume, log",
            "resume, log",
        ]
        let promised = ["refuse"] + new.dropFirst()
        let expected = [new, new, promised, member, member, refused, refused, refused, refused, refused]
        for (row, directory) in Self.directories.enumerated() {
            for (column, seeds) in Self.seeds.enumerated() {
                let outcome = Self.start(directory.contents, seeds.findings).outcome
                #expect(
                    Self.summary(outcome) == expected[row][column],
                    "the directory holds \(directory.name), the seeds: \(seeds.name)")
            }
        }
    }

    @Test("With --expect, a new node forms a cluster with others instead of waiting or creating one alone")
    func expecting() {
        for directory in Self.directories {
            for seeds in Self.seeds {
                var start = Self.start(directory.contents, seeds.findings)
                let before = start.outcome
                start.expected = 3
                var expected = Self.summary(before)
                if case .wait(let remark) = before, remark != .starting(seed: "seed1:7400") {
                    expected = "create together"
                }
                if before == .createCluster || before == .refuse(.promised(directory: "data")) {
                    expected = "create together"
                }
                #expect(Self.summary(start.outcome) == expected, "\(directory.name), \(seeds.name)")
            }
        }
    }

    @Test("Each message names the seed or the directory, and says what to do")
    func messages() {
        for directory in Self.directories {
            for seeds in Self.seeds {
                var messages: [String] = []
                switch Self.start(directory.contents, seeds.findings).outcome {
                case .refuse(let refusal): messages = ["\(refusal)"]
                case .wait(let remark): messages = ["\(remark)"]
                case .resume(let remarks): messages = remarks.map { "\($0)" }
                case .createCluster, .createClusterTogether, .join: break
                }
                for message in messages {
                    #expect(
                        message.contains("seed1:7400") || message.contains("seed2:7400") || message.contains("data"))
                }
            }
        }
        let alone = Self.start(
            .member(Self.identity(), isAlone: true), [.member(Self.ring(clusterID: 8), isStarting: false)])
        guard case .refuse(let refusal) = alone.outcome else {
            Issue.record("a node with a cluster of its own starts although its seed belongs to another one")
            return
        }
        #expect("\(refusal)".contains("move data away") && "\(refusal)".contains("start without --seed"))
        guard case .wait(let remark) = Self.start(.nothing, [.new, .itself, .new]).outcome else { return }
        #expect("\(remark)".contains("start one node without --seed, or give all of them --expect 3"))
    }

    @Test("A node refuses to start if its cluster has other parameters than configured")
    func parameters() {
        for contents in [DirectoryContents.nothing, .member(Self.identity(), isAlone: false)] {
            var start = Self.start(contents, [.member(Self.ring(clusterID: 7), isStarting: false)])
            start.partitions = 64
            #expect(start.outcome == .refuse(.otherPartitions(1024, asked: 64)))
            start.partitions = 1024
            start.replicas = 2
            #expect(start.outcome == .refuse(.otherReplicas(3, asked: 2)))
            start.replicas = nil
            start.hash = .md5
            #expect(start.outcome == .refuse(.otherHash(.murmur3, asked: .md5)))
        }
    }

    @Test("A new node that follows a leader does not join another cluster")
    func bound() {
        var start = Self.start(.nothing, [.member(Self.ring(clusterID: 8), isStarting: false)])
        start.followedClusterID = 8
        #expect(start.outcome == .join(0))
        start.followedClusterID = 9
        #expect(start.outcome == .refuse(.promisedToOthers(seed: "seed1:7400", directory: "data")))
    }

    // MARK: - Contents of a directory

    @Test("Each missing file is detected")
    func contents() throws {
        func home(without missing: [String]) throws -> DirectoryContents {
            let disk = VirtualFileSystem()
            let record = Member(
                id: NodeID(high: 0, low: 1), name: "n1", host: "h", port: 1, state: .up, holdings: .all(of: 8))
            let ring = try #require(RingConfiguration(partitions: 8, replicas: 3, clusterID: 7))
            let home = try NodeHome.create(record, cluster: "toystore", ring: ring, in: "data", on: disk)
            #expect(try DirectoryContents.read(in: "data", on: disk) == .member(home.identity.identity, isAlone: true))
            let store = try ObjectStore(
                engine: LogEngine(disk, directory: "data/store"), identity: home.identity,
                configuration: ObjectStore.Configuration(tokenSpace: TokenSpace(partitionCount: 8)))
            withExtendedLifetime(store) {}
            for path in missing {
                if path == "store" {
                    for name in try disk.list("data/store") { try disk.unlink("data/store/\(name)") }
                } else {
                    try disk.unlink("data/\(path)")
                }
            }
            return try DirectoryContents.read(in: "data", on: disk)
        }
        guard case .member(_, isAlone: true) = try home(without: []) else {
            Issue.record("a complete directory does not count as a member's")
            return
        }
        #expect(try home(without: ["identity"]) == .identityMissing)
        #expect(try home(without: ["membership"]) == .membershipMissing)
        #expect(try home(without: ["store"]) == .storeMissing)
        #expect(try home(without: ["identity", "membership"]) == .storeOnly)
        // The first start ended before it wrote the identity.
        #expect(try home(without: ["identity", "store"]) == .nothing)
        #expect(try home(without: ["identity", "membership", "store"]) == .nothing)
    }

    @Test("A promise is read back, and can be removed")
    func promise() throws {
        let disk = VirtualFileSystem()
        try disk.createDirectory("data")
        #expect(try DirectoryContents.read(in: "data", on: disk) == .nothing)
        let leader = Member(id: NodeID(high: 0, low: 2), name: "n2", host: "h", port: 1, holdings: .none(of: 8))
        let record = FormationRecord(node: NodeID(high: 0, low: 1), promise: .init(leader), clusterID: 3)
        try record.write(in: "data", on: disk)
        #expect(try DirectoryContents.read(in: "data", on: disk) == .promise(record))
        try FormationRecord.remove(in: "data", on: disk)
        #expect(try DirectoryContents.read(in: "data", on: disk) == .nothing)
    }

    // MARK: - Changes at a restart

    @Test("The changes at a restart list the old and new values, and the number of copies that move")
    func changes() throws {
        let ring = Self.ring(clusterID: 7)
        let members = (1...4).map { number in
            Member(
                id: NodeID(high: 0, low: UInt64(number)), name: "n\(number)", host: "h", port: 1, state: .up,
                holdings: .all(of: 1024))
        }
        var membership = Membership(members)
        #expect(RestartChanges(from: members[0], in: membership, configuration: ring) == nil)
        membership.amend(members[0].id) {
            $0.weight = 200
            $0.name = "other"
        }
        let changes = try #require(RestartChanges(from: members[0], in: membership, configuration: ring))
        #expect(changes.transfers > 0)
        #expect(
            "\(changes)"
                == "name \"n1\" is now \"other\", weight 100 is now 200; \(changes.transfers) copies of partitions move between members"
        )
        membership = Membership(members)
        membership.amend(members[0].id) { $0.name = "other" }
        let renamed = try #require(RestartChanges(from: members[0], in: membership, configuration: ring))
        #expect("\(renamed)" == "name \"n1\" is now \"other\"; no partition moves")

        membership = Membership(members)
        let declared = Capabilities.encryptedDisks.announcement(by: members[0].softwareVersion)
        membership.amend(members[0].id) { $0.softwareVersion = declared }
        let encrypted = try #require(RestartChanges(from: members[0], in: membership, configuration: ring))
        #expect("\(encrypted)" == "disks-are-encrypted false is now true; no partition moves")

        var directed = members[0]
        directed.directive = try #require(directed.directive.with(weight: 50))
        membership = Membership([directed] + members.dropFirst())
        membership.amend(directed.id) { $0.weight = 200 }
        #expect(
            RestartChanges(from: directed, in: membership, configuration: ring)?.description
                == "weight 100 is now 200 (which toystore weight has overridden); no partition moves")
    }
}
