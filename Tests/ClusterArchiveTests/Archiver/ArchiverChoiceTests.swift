import Causality
import ClusterMessages
import GroupSnapshots
import IdealComponents
import KeyQueries
import Ring
import StateMachines
import TableItems
import Testing

@testable import ClusterArchive
@testable import Standby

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
        let election = ArchiverElection(of: archiver) {
            self.archivers[index] === archiver ? self.choice(at: index) : ArchiverChoice(at: .zero, among: [])
        }
        election.run()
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

    @Test func `the longest retention counts until all members agree, and the check fails meanwhile`() throws {
        let nodes = try Electorate()
        var health = ArchiveHealth(place: "/a")
        func disagreement() throws -> String? {
            health.receive(try ApplyAnswer(packed: ApplyAnswer.logbook(nodes.cluster.report()).packed))
            return health.judge(as: .ordinary, with: nodes.members, at: nodes.cluster.scheduler.time.wall).disagreement?
                .message
        }
        nodes.start(0)
        nodes.cluster.settings.retention = .seconds(4)
        nodes.start(1)
        nodes.unreachable = 0
        try nodes.cluster.work(for: 20)
        #expect(nodes.active == [1])
        #expect(try nodes.cluster.open().index.oldestPoint == 1)
        #expect(try disagreement()?.hasPrefix("n1 has a shorter --archive-keep than n0") == true)
        nodes.bootIDs[0] = 2
        nodes.start(0)
        try nodes.cluster.work(for: 10)
        #expect(try nodes.cluster.open().index.oldestPoint > 1)
        #expect(try disagreement() == nil)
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

    @Test(arguments: [false, true]) func `the check fails as soon as the logbook is found lost`(isEmpty: Bool) throws {
        let cluster = try ArchivedCluster()
        var health = ArchiveHealth(place: "/a")
        func problems(after answer: ApplyAnswer) -> [String] {
            health.receive(answer)
            return health.judge(as: .ordinary, with: [], at: cluster.scheduler.time.wall).problems.map(\.message)
        }
        let empty = ApplyAnswer.logbook(try cluster.report())
        #expect(problems(after: empty) == [])
        cluster.start()
        #expect(problems(after: .logbook(try cluster.report())) == [])
        let loss: ApplyAnswer = isEmpty ? empty : .failed(ApplyFailure(.refused, "rebuild it with --adopt-archive"))
        #expect(problems(after: loss).first?.contains("--adopt-archive") == true)
        #expect(problems(after: empty).count == 1)
        #expect(problems(after: .logbook(try cluster.report())) == [])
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
        let complains = times.map { health.judge(as: .standby, with: [], at: $0).standstill?.message }
        #expect(complains.map { $0?.contains("first copy") } == [true, true, false])
        #expect(complains[2]?.contains("hears no follower") == true)
    }

    @Test(arguments: [false, true])
    func `a standby whose follower is heard fails if it stays inside a point, or behind`(isInside: Bool) {
        var point = StandbyPoint(number: 1, time: 1000)
        point.details.interval = 10_000
        var record = StandbyRecord(archive: 1, place: "/a")
        record.begin(point)
        record.finish()
        if isInside { record.begin(StandbyPoint(number: 2, time: 2000)) }
        var health = ArchiveHealth(place: nil)
        let verdicts = [2000, 60_000, 70_000, 160_000].map { (time: UInt64) in
            record.heardAt = time
            health.receive(.record(record))
            return health.judge(as: .standby, with: [], at: time)
        }
        #expect(verdicts.map(\.problems.count) == [0, 0, isInside ? 1 : 0, 1])
        #expect(verdicts[0].standby?.promotable == !isInside)
    }

    @Test func `the age and the check go by the last whole point, and so does a wait`() throws {
        let cluster = try ArchivedCluster()
        cluster.start()
        cluster.keys.silentMembers = 2
        var wait = PointWait()
        var health = ArchiveHealth(place: "/a")
        func judge() throws -> (verdict: ArchiveHealth.Verdict, hasEnded: Bool) {
            let report = try cluster.wait { cluster.logbook.report(for: wait, then: $0) }
            health.receive(.logbook(report))
            return (health.judge(as: .ordinary, with: [], at: cluster.scheduler.time.wall), wait.isEnded(by: report))
        }
        #expect(try !judge().hasEnded)
        try cluster.work(for: 40)
        let partial = try judge()
        #expect(!partial.hasEnded && partial.verdict.archive?.overdue == true)
        #expect(partial.verdict.archive?.ageSeconds ?? 0 >= 40)
        #expect(partial.verdict.standstill?.message.contains("no whole point after") == true)
        cluster.heal()
        cluster.run(5)
        #expect(try judge().hasEnded && judge().verdict.problems.isEmpty)
    }

    @Test func `points go on without a site and name it, which fails the check and does not end a wait`() throws {
        let cluster = try ArchivedCluster()
        cluster.start()
        cluster.keys.silentMembers = 5
        (cluster.keys.reach.hasMajorities, cluster.keys.reach.lackedSites) = (true, ["west"])
        var wait = PointWait()
        func judge() throws -> (sites: [String], problem: String?, hasEnded: Bool) {
            _ = wait.isEnded(by: try cluster.wait { cluster.logbook.report(for: wait, then: $0) })
            cluster.run(5)
            let report = try cluster.wait { cluster.logbook.report(for: wait, then: $0) }
            let archive = try cluster.open()
            let manifest = try cluster.wait { archive.manifest(of: archive.index.points.count, then: $0) }
            #expect(manifest.point.isWhole)
            return (manifest.contents.lackedSites, report.problem, wait.isEnded(by: report))
        }
        let cut = try judge()
        var late = PointWait()
        let ordered = try cluster.wait { cluster.logbook.report(for: late, then: $0) }
        #expect(!late.isEnded(by: ordered) && !late.isAnswered(by: ordered) && wait.isAnswered(by: ordered))
        #expect(cut.sites == ["west"] && cut.problem?.contains("the site west") == true && !cut.hasEnded)
        cluster.heal()
        cluster.keys.reach.lackedSites = []
        let whole = try judge()
        #expect(whole.sites.isEmpty && whole.problem == nil && whole.hasEnded)
    }

    @Test func `a point names a site that only the first page of its feed lacks`() throws {
        let cluster = try ArchivedCluster()
        cluster.start()
        cluster.run(5)
        for key in 0...cluster.settings.limits.pageKeys { cluster.keys.set("key \(key)", to: "value") }
        var sites = [["west"]]
        cluster.keys.willAnswer = { [unowned cluster] in cluster.keys.reach.lackedSites = sites.popLast() ?? [] }
        cluster.run(5)
        let archive = try cluster.open()
        let lacked = try (1...archive.index.points.count).flatMap { point in
            try cluster.wait { archive.manifest(of: point, then: $0) }.contents.lackedSites
        }
        #expect(lacked == ["west"])
    }

    @Test func `a wait gets a point at once, also if the logbook loses its order`() throws {
        let cluster = try ArchivedCluster()
        cluster.settings.interval = .seconds(3600)
        cluster.start()
        try cluster.write("last")
        var wait = PointWait()
        func ask() throws -> Bool { wait.isEnded(by: try cluster.wait { cluster.logbook.report(for: wait, then: $0) }) }
        let earlier = cluster.groups.tables.groups[Logbook.group]
        #expect(try !ask())
        cluster.groups.tables.groups[Logbook.group] = earlier
        #expect(try !ask() && !ask())
        cluster.run(2)
        #expect(try ask())
        try cluster.judge()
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

    @Test func `a standby that has never read its record fails after a minute`() {
        var health = ArchiveHealth(place: nil)
        let counts = [1000, 61_000, 61_001].map { health.judge(as: .standby, with: [], at: $0).problems.count }
        #expect(counts == [0, 0, 1])
    }

    @Test func `each point of a standby has its own minute`() {
        var record = StandbyRecord(archive: 1, place: "/a")
        var health = ArchiveHealth(place: nil)
        for number in 1...5 {
            let time = UInt64(number) * 40_000
            record.begin(StandbyPoint(number: 2 * number, time: time))
            record.finish()
            record.begin(StandbyPoint(number: 2 * number + 1, time: time))
            record.heardAt = time
            health.receive(.record(record))
            #expect(health.judge(as: .standby, with: [], at: time).problems.isEmpty)
        }
    }

    @Test func `with a long interval, one partial point is not a problem`() throws {
        let cluster = try ArchivedCluster()
        cluster.settings.interval = .seconds(200)
        cluster.start()
        cluster.run(10)
        cluster.keys.silentMembers = 2
        try cluster.write("later")
        cluster.run(200)
        let report = try cluster.report()
        var health = ArchiveHealth(place: "/a")
        health.receive(.logbook(report))
        #expect(report.status?.isWhole == false)
        #expect(health.judge(as: .ordinary, with: [], at: cluster.scheduler.time.wall).standstill == nil)
    }

    @Test func `half of the owners are too few for a whole point`() throws {
        let cluster = try ArchivedCluster()
        cluster.ownerCount = 2
        cluster.start()
        cluster.keys.silentMembers = 1
        try cluster.work(for: 5)
        #expect(try cluster.report().status?.isWhole == false)
    }
}
