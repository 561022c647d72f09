import GroupSnapshots
import IdealComponents
import StateMachines
import Testing

@testable import ClusterArchive

struct PointReaderTests {
    @Test(arguments: 1...6 as ClosedRange<UInt64>)
    func eachPointHasTheRowsOfItsTime(seed: UInt64) throws {
        var history = try RandomHistory(seed: seed, points: 24)
        let sample = history.sample
        var faults = SeededGenerator(seed: seed)
        sample.bucket.pageSize = 5
        sample.bucket.fate = { _ in
            let delay = Duration.milliseconds(faults.below(50))
            return faults.chance(1, in: 30) ? .fails(after: delay, effectAfter: .zero) : .succeeds(after: delay)
        }
        sample.scratch.fate = sample.bucket.fate
        let archive = try sample.open()
        #expect(archive.index.latestWhole != nil)
        for manifest in sample.manifests {
            let point = manifest.point.number
            let prefix = point.isMultiple(of: 2) ? "" : history.prefix()
            let ids = manifest.parts.filter(\.isRestorable).map(\.id)
            let selections = ids.map { PartSelection($0, prefix: ByteBuffer(string: prefix)) }
            let expected = ids.map { history.states[point][$0, default: [:]].filter { $0.key.hasPrefix(prefix) } }
            #expect(try sample.read(selections, at: point, in: archive) == expected.map(ChangedRow.sorted), "\(point)")
        }
        #expect(sample.scratch.store.files.isEmpty)
        #expect(try sample.verify() == ArchiveVerdict())
    }

    @Test(arguments: 1...4 as ClosedRange<UInt64>)
    func netChangesLeadFromOnePointToAnotherUnlessThePartBroke(seed: UInt64) throws {
        var history = try RandomHistory(seed: seed, points: 20)
        let sample = history.sample
        for (point, manifest) in zip(1..., sample.manifests) {
            guard let part = manifest[.keys], part.isRestorable else { continue }
            let earlier = 1 + Int(history.generator.below(UInt64(point)))
            let read = { try sample.read([PartSelection(.keys, changesAfter: earlier)], at: point)[0] }
            guard part.unbrokenSince <= earlier else {
                #expect(archiveFailure(of: read)?.kind == .outsideWindow)
                continue
            }
            var rows = history.states[earlier][.keys]
            for row in try read() { rows?[String(buffer: row.key)] = row.value.map { String(buffer: $0) } }
            #expect(rows == history.states[point][.keys], "from \(earlier) to \(point)")
        }
    }

    @Test func allPartsShareOneReadOfEachFileOfChanges() throws {
        let sample = try SampleArchive()
        try sample.addBases([])
        for _ in 1...300 { try sample.addChanges() }
        let reader = PointReader(sample.manifests[300], in: try sample.open(), scratch: sample.scratch)
        var reads = 0
        sample.bucket.fate = { _ in
            reads += 1
            return .succeeds(after: .seconds(1))
        }
        let parts = try sample.wait { reader.prepare([PartSelection(.keys), PartSelection(.table(7))], then: $0) }
        #expect(try parts.map(sample.rows) == [[ChangedRow("a", "2")], [ChangedRow("a", "2")]])
        #expect(reads == 601)
        #expect(reader.readPoints == 301 && reader.pointCount == 301)
        #expect(sample.scheduler.now < Instant.zero.advanced(by: .seconds(200)), "the reads overlap")
    }

    @Test func scratchFilesAreSealedAndRemovedAlsoInTheMiddleOfTheWork() throws {
        let sample = try SampleArchive(cipher: MarkingCipher())
        try sample.addBases()
        try sample.addChanges(ChangedRow.numbered(100))
        sample.scratch.fate = { _ in .succeeds(after: .seconds(1)) }
        let reader = PointReader(sample.manifests[1], in: try sample.open(), scratch: sample.scratch)
        var failure: ArchiveFailure?
        reader.prepare([PartSelection(.keys)]) { result in failure = archiveFailure { try result.get() } }
        sample.scheduler.run(for: .seconds(2))
        let file = try #require(sample.scratch.store.files.first)
        #expect(MarkingCipher().open(file.value, context: sample.codec.context(at: 0, of: file.key)) != nil)
        reader.close {}
        sample.scheduler.run(for: .seconds(100))
        #expect(failure == .closedReader)
        #expect(sample.scratch.store.files.isEmpty)
    }

    @Test func aCheckFindsAMissingSliceThatAPrefixDoesNotNeed() throws {
        let sample = try SampleArchive()
        try sample.addBases(ChangedRow.numbered(100))
        let name = sample.manifests[0].contents.files[0].name
        let reader = PointReader(sample.manifests[0], in: try sample.open(), scratch: sample.scratch)
        let part = try sample.wait { reader.prepare([PartSelection(.keys)], then: $0) }[0]
        try sample.wait(part.check)
        #expect(try sample.rows(of: part) == ChangedRow.numbered(100))
        #expect(part.readBytes == part.byteCount && part.byteCount == part.part.base?.storedBytes)
        sample.files[name] = nil
        #expect(archiveFailure { try sample.wait(part.check) } == .missingFile(name))
        part.rewind()
        for _ in 1...2 { #expect(archiveFailure { try sample.wait(part.read) } == .missingFile(name)) }
        #expect(try sample.read([PartSelection(.keys, prefix: ByteBuffer(string: "109"))], at: 1)[0].count == 10)
    }

    @Test func aRetiredPointIsNotCalledDamagedAndANamedBackupStays() throws {
        let sample = try SampleArchive()
        for _ in 1...3 {
            try sample.addBases()
            try sample.addChanges()
        }
        let stale = try sample.open()
        let reader = PointReader(sample.manifests[3], in: try sample.open(), scratch: sample.scratch)
        let part = try sample.wait { reader.prepare([PartSelection(.keys)], then: $0) }[0]
        try sample.addNote(oldest: 6, backupAt: 2)
        #expect(archiveFailure { try sample.rows(of: part) } == .retired(4))
        #expect(archiveFailure { try sample.read([PartSelection(.keys)], at: 4, in: stale) } == .retired(4))
        #expect(try sample.read([PartSelection(.table(7))], at: 2) == [[ChangedRow("a", "2")]])
    }

    @Test(arguments: [0, 1] as [UInt64])
    func aManifestOfAnotherHistoryIsRefused(delay: UInt64) throws {
        let sample = try SampleArchive()
        let twin = try SampleArchive()
        for archive in [sample, twin] { try archive.addBases() }
        for _ in 1...2 { try sample.addChanges() }
        twin.time += delay
        try twin.addChanges([])
        sample.put(twin.manifests[1].file)
        let failure = try #require(archiveFailure { try sample.read([PartSelection(.keys)], at: 3) })
        #expect(failure.description.contains("different histories"))
        #expect(try sample.verify().losses.last?.reason == failure)
        #expect(try sample.read([PartSelection(.keys)], at: 1) == [[ChangedRow("a", "1")]])
    }
}
