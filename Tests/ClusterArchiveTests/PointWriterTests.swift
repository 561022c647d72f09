import GroupSnapshots
import IdealComponents
import StateMachines
import Testing

@testable import ClusterArchive

struct PointWriterTests {
    @Test func manyInterleavedTablesShareFilesInBoundedMemory() throws {
        let sample = try SampleArchive()
        sample.limits.pendingBytes = 20_000
        sample.limits.fileBytes = 20_000
        let writer = sample.writer()
        var peak = 0
        for step in 0..<5000 as Range<UInt64> {
            try sample.wait { writer.add([ChangedRow("\(step)", "")], as: .changes, of: .table(step % 2500), then: $0) }
            peak = max(peak, writer.pendingBytes)
        }
        writer.discard(.table(2499))
        let files = try sample.wait(writer.finish)
        #expect(peak <= 20_000)
        #expect(files.count <= writer.storedBytes / 20_000 + 1)
        #expect(files.flatMap(\.blocks).map(\.rowCount).reduce(0, +) == 4998)
    }

    @Test func aSlowBucketMakesTheCallerWaitAndAFailedOneFailsThePoint() throws {
        let sample = try SampleArchive()
        let writer = sample.writer()
        sample.bucket.fate = { _ in .succeeds(after: .seconds(5)) }
        try sample.wait { writer.add(ChangedRow.numbered(100), as: .slice, of: .keys, then: $0) }
        #expect(sample.scheduler.now == Instant.zero.advanced(by: .seconds(5)))
        sample.bucket.fate = { _ in .fails(after: .zero, effectAfter: .zero) }
        writer.add(ChangedRow.numbered(1), as: .changes, of: .keys) { _ in }
        #expect(archiveFailure { try sample.wait(writer.finish) }?.kind == .unavailable)
        #expect(sample.bucket.store.overwritten.isEmpty)
    }

    @Test func slicesOutOfOrderAreRefused() throws {
        let sample = try SampleArchive()
        let expected = ArchiveFailure.brokenBase(of: "the plain keys")
        #expect(archiveFailure { try sample.addBases(ChangedRow.numbered(2).reversed()) } == expected)
        for cursor in [ByteBuffer(), nil] {
            try sample.addPoint { draft, writes in
                draft.define(.keys)
                draft.advanceBase(of: .keys, to: cursor)
                writes = [(.keys, .slice, ChangedRow.numbered(1))]
            }
        }
        #expect(archiveFailure { try sample.read([PartSelection(.keys)], at: 2) } == expected)
        #expect(try sample.verify().losses.map(\.reason) == [expected])
    }

    @Test func aRowOf130MiBComesBack() throws {
        let sample = try SampleArchive()
        let large = ChangedRow(key: ByteBuffer(string: "b"), value: ByteBuffer(repeating: 7, count: 130 << 20))
        try sample.addBases()
        try sample.addPoint { _, writes in writes = [(.keys, .changes, [ChangedRow("c", ""), large])] }
        let isSame: Bool =
            try sample.read([PartSelection(.keys)], at: 2) == [[ChangedRow("a", "1"), large, ChangedRow("c", "")]]
        #expect(isSame)
    }

    @Test func onlyTheChangesSinceTheLastRoundHaveWeight() throws {
        let sample = try SampleArchive()
        try sample.addBases()
        for count in [0, 1, 1] { try sample.addChanges(ChangedRow.numbered(count)) }
        try sample.addBases()
        #expect(sample.manifests.map(\.contents.changeWeight) == [0, 0, 1000, 2000, 0])
        #expect(sample.manifests.map(\.contents.roundTime) == [10_000, 10_000, 10_000, 10_000, 50_000])
    }
}
