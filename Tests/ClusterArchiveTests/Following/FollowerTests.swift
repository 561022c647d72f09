import Causality
import GroupSnapshots
import IdealComponents
import Ring
import StateMachines
import Testing

@testable import ClusterArchive
@testable import Standby

extension SecondSite {
    /// Returns a site whose archive has one point, with the rows `a` to `e` in a part of each kind.
    static func stocked() throws -> SecondSite {
        let site = try SecondSite()
        site.primary.define(1, as: "orders")
        for key in ["a", "b", "c", "d", "e"] { site.primary.set(key, to: "1") }
        try site.primary.addPoint()
        return site
    }

    func addPoint(setting key: String, to value: String?) throws {
        primary.set(key, to: value)
        try primary.addPoint()
    }

    func expect(point: Int, sourceLocation: SourceLocation = #_sourceLocation) throws {
        let stored = try record()
        let found = try contents()
        #expect(stored?.reached?.number == point, sourceLocation: sourceLocation)
        #expect(stored?.applying == nil, sourceLocation: sourceLocation)
        #expect(found == primary.history[point], sourceLocation: sourceLocation)
    }
}

@Suite struct FollowerTests {
    @Test(arguments: 0..<8)
    func `two followers that are killed and cut off leave exactly the data of each reached point`(seed: Int) throws {
        let site = try SecondSite(seed: UInt64(seed))
        let scheduler = site.scheduler
        var generator = SeededGenerator(seed: UInt64(seed))
        var processes: [SecondSite.Process] = []
        site.lostPercent = 5
        site.cluster.delayMerge = { scheduler.after(.milliseconds(scheduler.draw() % 20 == 0 ? 4000 : 1), then: $0) }
        site.primary.archive.bucket.fate = { _ in
            scheduler.draw() % 40 == 0 ? .fails(after: .zero, effectAfter: nil) : .succeeds(after: .milliseconds(1))
        }
        for _ in 0..<12 {
            try site.primary.addRandomPoint(using: &generator)
            if processes.count == 2, generator.chance(1, in: 2) { processes.removeFirst().isDead = true }
            while processes.count < 2 {
                processes.append(SecondSite.Process(at: site))
                try site.follow(as: processes.last, for: .zero)
            }
            for _ in 0..<generator.below(6) {
                scheduler.run(for: .milliseconds(800))
                guard let record = try site.record(), record.applying == nil, let point = record.reached else {
                    continue
                }
                try site.expect(point: point.number)
            }
        }
        scheduler.run(for: .seconds(60))
        try site.expect(point: 12)
        try site.primary.addRandomPoint(using: &generator)
        site.lostPercent = 0
        #expect(try site.promote().record.reached?.number == 13)
        try site.primary.addRandomPoint(using: &generator)
        scheduler.run(for: .seconds(15))
        try site.expect(point: 13)
    }

    @Test func `several points take one step, with requests only for what has changed`() throws {
        let site = try SecondSite.stocked()
        for id: UInt64 in 2...6 { site.primary.define(id, as: "table\(id)") }
        try site.primary.addPoint()
        try site.followOnce()
        site.works = []
        for value in 3...8 {
            site.primary.rows[.table(4)] = ["a": "\(value)"]
            try site.primary.addPoint(withBases: value == 5)
        }
        try site.followOnce()
        #expect(site.works.count == 1)
        try site.expect(point: 8)
    }

    @Test func `broken parts and a table with a new index are loaded anew, without what they have lost`() throws {
        let site = try SecondSite.stocked()
        try site.followOnce()
        for key in ["a", "c", "e"] { site.primary.set(key, to: nil) }
        site.primary.define(1, as: "orders", hasIndex: true)
        try site.primary.addPoint(breaking: [.keys, .database(0)])
        try site.followOnce()
        try site.expect(point: 2)
    }

    @Test func `a table gets new settings although none of its items has changed`() throws {
        let site = try SecondSite.stocked()
        try site.followOnce()
        site.primary.define(1, as: "orders", isProtected: true)
        try site.primary.addPoint()
        try site.followOnce()
        try site.expect(point: 2)
    }

    @Test func `a load removes a deleted key again, because another replica may still have it`() throws {
        let site = try SecondSite.stocked()
        let key = ByteBuffer(string: "a")
        try site.followOnce()
        try site.addPoint(setting: "a", to: nil)
        try site.followOnce()
        let tombstone = try #require(site.cluster.objects[key])
        try site.primary.addPoint(breaking: [.keys])
        try site.followOnce()
        try site.expect(point: 3)
        #expect(site.cluster.objects[key] != tombstone)
    }

    @Test(arguments: [false, true])
    func `a point with a missing file is not begun, and later bases lead past it`(isBroken: Bool) throws {
        let site = try SecondSite.stocked()
        try site.followOnce()
        site.primary.rows[.keys]?["a"] = nil
        try site.primary.addPoint(breaking: isBroken ? [.keys] : [])
        let archive = site.primary.archive
        archive.files = archive.files.filter { !$0.key.hasPrefix(ArchiveNames.stem(2, in: ArchiveNames.data)) }
        let follower = try site.follow()
        #expect(follower.status.trouble?.archiveKind == .damaged)
        try site.expect(point: 1)
        try site.primary.addPoint(withBases: true)
        site.scheduler.run(for: .seconds(20))
        #expect(follower.status.trouble == nil)
        try site.expect(point: 3)
    }

    @Test func `a late merge for a point that was given up leaves no key`() throws {
        let site = try SecondSite.stocked()
        try site.followOnce()
        try site.addPoint(setting: "brief", to: "2")
        site.cluster.delayMerge = { [scheduler = site.scheduler] in scheduler.after(.seconds(20), then: $0) }
        try site.followOnce(dying: true)
        site.cluster.delayMerge = { $0() }
        #expect(try site.record()?.applying?.number == 2)
        site.primary.set("brief", to: nil)
        try site.primary.retireAll()
        try site.follow(for: .seconds(30))
        try site.expect(point: 3)
    }

    @Test(arguments: [false, true])
    func `the latest point is loaded anew if its origin is retired while it is applied`(isPromoted: Bool) throws {
        let site = try SecondSite.stocked()
        try site.followOnce()
        site.primary.set("a", to: nil)
        try site.primary.addPoint(withBases: true)
        try site.followOnce(dying: true)
        #expect(try site.record()?.applying?.number == 2)
        try site.primary.archive.addNote(oldest: 2)
        if isPromoted { _ = try site.promote() } else { try site.follow(for: .seconds(30)) }
        try site.expect(point: 2)
    }

    @Test func `a standby leaves a point whose origin is retired although the latest one is damaged`() throws {
        let site = try SecondSite.stocked()
        let archive = site.primary.archive
        try site.followOnce()
        site.primary.set("a", to: nil)
        try site.primary.addPoint(withBases: true)
        try site.followOnce(dying: true)
        try site.addPoint(setting: "b", to: "3")
        try archive.addNote(oldest: 2)
        archive.files = archive.files.filter { !$0.key.hasPrefix(ArchiveNames.stem(3, in: ArchiveNames.data)) }
        #expect(try site.follow(for: .seconds(30)).status.trouble?.archiveKind == .damaged)
        try site.expect(point: 2)
    }

    @Test func `a follower sorts the changes again if its scratch files are removed`() throws {
        let site = try SecondSite.stocked()
        let scratch = site.primary.archive.scratch.store
        try site.followOnce()
        for number in 0..<30 { try site.addPoint(setting: "k\(number)", to: String(repeating: "v", count: 50)) }
        var removedCount = 0
        site.cluster.delayMerge = { merge in
            if removedCount == 0 { removedCount = exchange(&scratch.files, with: [:]).count }
            merge()
        }
        try site.follow(for: .seconds(60))
        #expect(removedCount > 0)
        try site.expect(point: 31)
    }

    @Test func `a follower outlasts outages of the bucket and of the cluster, and ends at the promotion`() throws {
        let site = try SecondSite.stocked()
        let follower = try site.follow()
        try site.addPoint(setting: "a", to: "2")
        site.primary.archive.bucket.fate = { _ in .fails(after: .zero, effectAfter: nil) }
        site.scheduler.run(for: .seconds(60))
        #expect(follower.status.trouble?.archiveKind == .unavailable)
        site.lostPercent = 100
        site.primary.archive.bucket.fate = { _ in .succeeds(after: .zero) }
        site.scheduler.run(for: .seconds(60))
        #expect(follower.status.trouble?.clusterKind == .unavailable)
        site.lostPercent = 0
        site.scheduler.run(for: .seconds(20))
        try site.expect(point: 2)
        _ = try site.promote()
        #expect(try site.follow().status.refusal == .cluster(.promoted))
        #expect(follower.status.record?.isPromoted == true)
    }

    @Test(arguments: [false, true])
    func `a cluster with data stays as it is`(isInDatabase: Bool) throws {
        let site = try SecondSite.stocked()
        let tombstone = Object().reissued(by: ActorID(node: .zero, epoch: 1), inRound: 1)
        if isInDatabase {
            try site.cluster.command("SET own 1")
        } else {
            site.cluster.objects[ByteBuffer(string: "a")] = tombstone
        }
        #expect(try site.follow().status.refusal?.clusterKind == .refused)
        #expect(site.cluster.ring.role == .ordinary)
    }

    @Test func `a write that slips in before the role prevents the first copy, and is kept`() throws {
        let site = try SecondSite.stocked()
        let process = SecondSite.Process(at: site)
        process.diesAfter = { [cluster = site.cluster] request in
            if request == .becomeStandby { try? cluster.command("SET own 1") }
            return false
        }
        #expect(try site.follow(as: process).status.refusal?.clusterKind == .refused)
        let rows = try site.cluster.rows()
        #expect(throws: FollowFailure.self) { try site.promote() }
        #expect(try site.promote(acceptsLoss: true).record.acceptsLoss)
        #expect(!rows.isEmpty)
        #expect(try site.cluster.rows() == rows)
    }

    @Test func `a follower of another archive is refused`() throws {
        let site = try SecondSite.stocked()
        try site.cluster.begin(1)
        #expect(try site.follow().status.refusal == .otherArchive)
    }
}
