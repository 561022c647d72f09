import Causality
import GroupSnapshots
import IdealComponents
import NodeCore
import Ring
import StateMachines
import TableItems
import Testing

@testable import ClusterArchive

/// Three members of an ideal cluster, each with its own way to the bucket.
private final class Electorate {
    let cluster: ArchivedCluster
    var unreachable: Int?
    var bootIDs: [UInt64] = [1, 1, 1]
    private var archivers: [Int: Archiver] = [:]

    init() throws { cluster = try ArchivedCluster() }

    var members: [Member] {
        bootIDs.enumerated().map { index, bootID in
            Member(
                id: NodeID(high: 1, low: UInt64(index)), name: "n\(index)", host: "127.0.0.1", port: 1, state: .up,
                holdings: .none(of: 8), softwareVersion: Member.ownSoftwareVersion, bootID: bootID)
        }
    }

    var active: [Int] { archivers.filter { $0.value.role == .active }.keys.sorted() }

    @discardableResult
    func start(_ index: Int) -> MemoryBucket {
        let bucket = MemoryBucket(cluster.bucket.store, scheduler: cluster.scheduler)
        let archiver = Archiver(cluster.settings, node: cluster, bucket: bucket, scheduler: cluster.scheduler)
        archivers[index] = archiver
        ArchiverElection(of: archiver) { self.choice(at: index) }.run()
        cluster.run(3)
        return bucket
    }

    func choice(at index: Int) -> ArchiverChoice {
        let nodes = members.enumerated().map {
            ArchiverChoice.Node($1.id, bootID: $1.bootID, isReachable: $0 != unreachable)
        }
        return ArchiverChoice(at: members[index].id, among: nodes)
    }
}

@Suite struct ArchiverChoiceTests {
    @Test func `the first node with the setting archives, and the next one once that is down`() throws {
        let nodes = try Electorate()
        nodes.start(2)
        nodes.start(1)
        #expect(nodes.active == [2])
        nodes.unreachable = 2
        try nodes.cluster.work(for: 5)
        nodes.cluster.run(3)
        #expect(nodes.active == [1])
        try nodes.cluster.judge()
    }

    @Test func `the logbook knows the place with which each member was last started`() throws {
        let nodes = try Electorate()
        nodes.start(0)
        nodes.cluster.settings.place = "/b"
        nodes.start(1)
        let report = try nodes.cluster.report()
        #expect(report.places(of: nodes.members) == ["/a", "/b"])
        nodes.bootIDs[0] = 2
        #expect(report.places(of: nodes.members) == ["/b"])
    }

    @Test func `a node that alone cannot use the place gives way for good`() throws {
        let nodes = try Electorate()
        let bucket = nodes.start(0)
        nodes.start(1)
        bucket.fate = { _ in .fails(after: .milliseconds(5), effectAfter: nil) }
        try nodes.cluster.work(for: 20)
        nodes.cluster.run(3)
        #expect(nodes.active == [1])
        try nodes.cluster.judge()
    }

    @Test func `a node whose uploads hang gives way before its retries have run out`() throws {
        let nodes = try Electorate()
        let bucket = nodes.start(0)
        nodes.start(1)
        bucket.fate = { call in
            guard case .put(let name) = call, name.hasPrefix("data") else { return .succeeds(after: .zero) }
            return .fails(after: .seconds(10), effectAfter: nil)
        }
        try nodes.cluster.work(for: 17)
        #expect(nodes.active == [1])
    }

    @Test func `a node that has started again without the setting is passed over`() throws {
        let nodes = try Electorate()
        let queue = nodes.members.map { ArchiverCandidate(node: $0.id, bootID: 1, turn: 1, place: "/a") }
        #expect(nodes.choice(at: 1).role(given: queue) == .passive)
        nodes.bootIDs[0] = 2
        #expect(nodes.choice(at: 1).role(given: queue) == .active)
        #expect(ArchiverChoice(at: nodes.members[1].id, among: []).role(given: queue) == .off)
    }
}

@Suite struct ArchiveHealthTests {
    @Test func `the last reading becomes overdue, unless no member has the setting any more`() throws {
        let nodes = try Electorate()
        nodes.start(0)
        let now = nodes.cluster.scheduler.time.wall
        var health = ArchiveHealth(place: nil)
        health.receive(try ApplyAnswer(packed: ApplyAnswer.logbook(nodes.cluster.report()).packed))
        let fresh = health.judge(as: .ordinary, with: nodes.members, at: now)
        #expect(fresh.archive?.window != nil && fresh.standstill == nil, "\(fresh)")
        health.receive(.failed(ApplyFailure(.unavailable, "no majority")))
        let old = health.judge(as: .ordinary, with: nodes.members, at: now + 60_000)
        #expect(old.archive?.overdue == true && old.standstill?.kind == "archive", "\(old)")
        nodes.bootIDs[0] = 2
        let ended = health.judge(as: .ordinary, with: nodes.members, at: now + 60_000)
        #expect(ended == ArchiveHealth.Verdict())
    }

    @Test func `the first bases are shown while they advance`() throws {
        let cluster = try ArchivedCluster()
        try cluster.write("1", to: 0..<40)
        cluster.start(as: .passive).role = .active
        var health = ArchiveHealth(place: "/a")
        var readings: [ArchiveSummary.Bases?] = []
        for _ in 0..<150 {
            cluster.scheduler.run(for: .milliseconds(20))
            health.receive(.logbook(try cluster.report()))
            readings.append(health.judge(as: .ordinary, with: [], at: 0).archive?.bases)
        }
        let sizes: [Int] = readings.compactMap { $0?.copiedBytes }
        #expect(sizes == sizes.sorted() && sizes.first != sizes.last, "\(sizes)")
        #expect(readings[149] == nil)
    }

    @Test func `an archive that never begins becomes overdue`() {
        var health = ArchiveHealth(place: "/a")
        let times: [UInt64] = [1000, 100_000, 200_000]
        let overdue = times.map { health.judge(as: .ordinary, with: [], at: $0).archive?.overdue }
        #expect(overdue == [false, false, true])
    }

    @Test(arguments: [false, true]) func `a new standby gives its follower a minute to report`(hasRecord: Bool) {
        var health = ArchiveHealth(place: nil)
        health.receive(.record(hasRecord ? StandbyRecord(archive: 1, place: "/a") : nil))
        let times: [UInt64] = [500_000, 550_000, 570_000]
        let complains = times.map { health.judge(as: .standby, with: [], at: $0).standstill != nil }
        #expect(complains == [false, false, true])
    }

    @Test func `a standby shows its lag, and misses its follower after a minute`() {
        var record = StandbyRecord(archive: 1, place: "/a")
        record.holdsUntil = 1000
        record.heardAt = 9000
        var health = ArchiveHealth(place: "/own")
        health.receive(.record(record))
        let fresh = health.judge(as: .standby, with: [], at: 8000)
        #expect(fresh.standby?.lagSeconds == 7)
        #expect(fresh.standstill == nil && fresh.archive == nil)
        let old = health.judge(as: .standby, with: [], at: 70_000)
        #expect(old.standby?.followerHeard == false && old.standstill?.kind == "standby")
    }
}
