import Causality
import GroupSnapshots
import IdealComponents
import Testing

@testable import ClusterArchive

@Suite struct WindowGapTests {
    private let cluster: ArchivedCluster

    init() throws {
        cluster = try ArchivedCluster()
        cluster.start()
        cluster.stop()
    }

    /// Lets the archiver stay off, as in a standby, and returns a time late in that pause.
    private func pause() -> UInt64 {
        cluster.run(40)
        return cluster.scheduler.time.wall - 1000
    }

    private func expectGap(_ isExpected: Bool, at time: UInt64) throws {
        let archive = try cluster.open()
        let chosen = try cluster.wait { ChosenPoint.choose(for: .everything, at: time, in: archive, then: $0) }
        let starts: [UInt64] = try #require(archive.index.note).gaps.map(\.start)
        #expect(starts == (isExpected ? [chosen.heldUntil] : []))
        #expect((chosen.refusal(of: time, in: archive.index) != nil) == isExpected)
        #expect(chosen.refusal(of: chosen.heldUntil, in: archive.index) == nil)
        #expect(try cluster.report().status?.gapCount == starts.count)
    }

    @Test(arguments: [false, true])
    func `writes without an archiver leave a gap, even if they are undone`(isUndone: Bool) throws {
        try cluster.set("new", to: "1", in: "db")
        let time = pause()
        if isUndone { try cluster.set("new", to: nil, in: "db") }
        cluster.start()
        try expectGap(true, at: time)
    }

    @Test func `an idle time without an archiver is not a gap`() throws {
        let time = pause()
        cluster.start()
        try cluster.work(for: 2)
        try expectGap(false, at: time)
    }

    @Test func `a takeover long after the last note is not a gap`() throws {
        cluster.settings.limits.noteInterval = .seconds(60)
        cluster.settings.limits.surveyInterval = .seconds(300)
        cluster.start()
        let time = pause()
        cluster.stop()
        try cluster.write("1")
        cluster.start()
        try expectGap(false, at: time)
    }

    @Test func `a gap is retired with the point before it`() throws {
        cluster.settings.retention = .seconds(10)
        try cluster.write("1")
        cluster.run(40)
        cluster.start()
        #expect(try cluster.report().status?.gapCount == 1)
        cluster.run(60)
        #expect(try cluster.report().status?.gapCount == 0)
    }
}
