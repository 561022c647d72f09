import IdealComponents
import Ring
import Testing

@testable import ClusterArchive
@testable import Standby

@Suite struct PromotionTests {
    private let site: SecondSite

    init() throws { site = try SecondSite.stocked() }

    private func fallBehind() throws {
        try site.followOnce()
        try site.addPoint(setting: "a", to: "2")
    }

    @Test func `a promotion is refused until the first copy is complete`() throws {
        #expect(throws: FollowFailure.cluster(.notStandby)) { try site.promote(acceptsLoss: true) }
        try site.cluster.ask(.becomeStandby)
        #expect(throws: FollowFailure.self) { try site.promote() }
        try site.followOnce(dying: true)
        #expect(throws: FollowFailure.self) { try site.promote() }
        #expect(site.cluster.ring.role == .standby)
    }

    @Test func `a promotion knows the sites that its point lacks`() throws {
        try site.followOnce()
        try site.primary.archive.addPoint { draft, _ in draft.lackedSites = ["west"] }
        #expect(try site.promote().record.lackedSites == ["west"])
    }

    @Test func `a promotion completes the point in progress, applies the latest, and can be repeated`() throws {
        try fallBehind()
        try site.followOnce(dying: true)
        try site.addPoint(setting: "b", to: nil)
        site.primary.archive.time += 500
        try site.primary.archive.addNote()
        let outcome = try site.promote()
        #expect(outcome.record.holdsUntil == 30_500)
        #expect(outcome.setback == nil && outcome.unconfirmed.isEmpty)
        #expect(site.cluster.ring.role == .promoted)
        try site.addPoint(setting: "c", to: nil)
        #expect(try site.promote() == outcome)
        try site.expect(point: 3)
    }

    @Test(arguments: [false, true])
    func `between points, a promotion does without a bucket that is gone or silent`(isSilent: Bool) throws {
        try fallBehind()
        let archive = site.primary.archive
        if isSilent { archive.bucket.fate = { _ in .succeeds(after: .seconds(3600)) } } else { archive.files = [:] }
        #expect(try site.promote().setback?.archiveKind == (isSilent ? .unavailable : .absent))
        try site.expect(point: 1)
    }

    @Test func `a place that refuses is not taken for gone`() throws {
        try fallBehind()
        site.primary.archive.bucket.store.refusesAll = true
        let failure = #expect(throws: FollowFailure.self) { try site.promote() }
        #expect(failure?.description.contains("--no-archive") == true)
        site.primary.archive.bucket.store.refusesAll = false
        _ = try site.promote()
        try site.expect(point: 2)
    }

    @Test func `another archive at the same place is refused, even if it has no later point`() throws {
        try site.followOnce()
        let other = try SampleArchive(id: 0xa2)
        try other.addBases()
        site.primary.archive.files = other.files
        #expect(throws: FollowFailure.self) { try site.promote() }
        #expect(site.cluster.ring.role == .standby)
    }

    @Test func `a follower gets the time to finish its point`() throws {
        try fallBehind()
        site.cluster.delayMerge = { [scheduler = site.scheduler] in scheduler.after(.seconds(3), then: $0) }
        try site.follow(for: .seconds(2))
        #expect(try site.record()?.applying?.number == 2)
        _ = try site.promote(readsArchive: false)
        try site.expect(point: 2)
    }

    @Test func `a follower that sees the place gets the time to catch up`() throws {
        try site.follow()
        try site.addPoint(setting: "a", to: "2")
        #expect(try site.promote(at: MemoryBucket(scheduler: site.scheduler)).setback?.archiveKind == .absent)
        try site.expect(point: 2)
    }

    @Test func `a value that is too large stalls the follower before its point, and the record says why`() throws {
        try site.follow()
        site.cluster.valueByteLimit = 10
        try site.addPoint(setting: "a", to: "eleven byte")
        site.scheduler.run(for: .seconds(30))
        try site.expect(point: 1)
        #expect(try site.record()?.trouble?.contains("--max-value-size") == true)
        site.cluster.valueByteLimit = 11
        site.scheduler.run(for: .seconds(10))
        try site.expect(point: 2)
        #expect(try site.record()?.trouble == nil)
    }

    @Test func `inside a point whose archive is lost, only an accepted loss promotes`() throws {
        try fallBehind()
        try site.followOnce(dying: true)
        site.primary.archive.files = [:]
        #expect(throws: FollowFailure.self) { try site.promote() }
        #expect(try site.promote(acceptsLoss: true).record.incompleteness == "the standby has only a part of point 2")
        #expect(site.cluster.ring.role == .promoted)
        #expect(try site.cluster.failure(of: .follow(.listTables, pass: 4)) == .overtaken)
    }

    @Test(arguments: [false, true])
    func `a wrong key costs no point without the operator's word`(catchesUp: Bool) throws {
        try fallBehind()
        #expect(throws: FollowFailure.self) { try site.promote(cipher: MarkingCipher()) }
        if catchesUp { try site.followOnce() }
        #expect(try site.promote(readsArchive: catchesUp, cipher: MarkingCipher()).setback == nil)
        try site.expect(point: catchesUp ? 2 : 1)
    }

    @Test func `a promotion knows the tables that had streams, even without the archive`() throws {
        site.primary.define(7, as: "events")
        site.primary.streams = [.table(7)]
        try site.primary.addPoint()
        try site.followOnce()
        #expect(try site.promote(readsArchive: false).record.streams == ["events"])
    }

    @Test func `a later point that was seen is not given up because its files are slow to come`() throws {
        try fallBehind()
        site.primary.archive.bucket.fate = { call in
            "\(call)".contains(ArchiveNames.data + "/")
                ? .fails(after: .zero, effectAfter: nil) : .succeeds(after: .zero)
        }
        #expect(throws: FollowFailure.self) { try site.promote() }
        #expect(site.cluster.ring.role == .standby)
    }

    @Test func `a command that keeps to the first format reads and swaps a record of the second format`() throws {
        try site.followOnce()
        let old = try #require(try site.cluster.ask(.readEarlierRecord).asRecord.get())
        #expect(try old == old.inFirstFormat && old != site.record())
        var new = old
        new.isPromoted = true
        var stale = old
        stale.heardAt += 1
        #expect(try site.cluster.ask(.swapRecord(old: stale, new: new)) == .record(old))
        #expect(try site.cluster.ask(.swapRecord(old: old, new: new)) == .record(new))
        #expect(try site.record() == new)
    }

    @Test func `a place that the operator has named must be there`() throws {
        try fallBehind()
        site.primary.archive.files = [:]
        #expect(throws: FollowFailure.self) { try site.promote(isRequired: true) }
        #expect(site.cluster.ring.role == .standby)
    }

    @Test func `a value that is too large is found behind many others`() throws {
        try site.follow()
        site.cluster.valueByteLimit = 10
        for number in 100..<400 { site.primary.rows[.keys]?["k\(number)"] = "small" }
        try site.addPoint(setting: "z", to: "eleven byte")
        site.scheduler.run(for: .seconds(30))
        #expect(try site.record()?.applying == nil)
        try site.expect(point: 1)
    }
}
