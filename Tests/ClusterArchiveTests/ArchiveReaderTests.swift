import GroupSnapshots
import IdealComponents
import StateMachines
import Testing

@testable import ClusterArchive

struct ArchiveReaderTests {
    let sample: SampleArchive

    init() throws {
        sample = try SampleArchive()
        try sample.addBases()
    }

    @Test func aWrongMissingOrNeedlessKeyIsRefused() throws {
        let sealed = try SampleArchive(cipher: MarkingCipher())
        #expect(try sealed.open().label.isEncrypted)
        #expect(archiveFailure { try sealed.open(with: nil) }?.kind == .wrongKey)
        #expect(archiveFailure { try sealed.open(with: MarkingCipher(key: 1)) }?.kind == .wrongKey)
        #expect(archiveFailure { try sample.open(with: MarkingCipher()) }?.kind == .wrongKey)
    }

    @Test func aPlaceNeedsExactlyOneArchive() throws {
        let other = try SampleArchive(id: 2)
        try other.addBases()
        for name in ["labels/x", "notes/1", "points/9-9-whole"] { sample.files[name] = ByteBuffer() }
        #expect(try sample.choose().manifest == sample.manifests[0])
        sample.put(other.manifests[0].file)
        #expect(archiveFailure { try sample.choose() }?.kind == .foreign)
        sample.files.merge(other.files) { $1 }
        #expect(archiveFailure { try sample.open() }?.kind == .foreign)
        sample.files = [:]
        #expect(archiveFailure { try sample.open() }?.kind == .absent)
    }

    @Test func anOlderPointNeverStandsInForAMissingOne() throws {
        for _ in 1...3 { try sample.addBases() }
        try sample.addNote()
        for place in [1, 3] { sample.files[sample.manifests[place].file.name] = nil }
        #expect(archiveFailure { try sample.choose() } == .missingFile(sample.manifests[3].file.name))
        #expect(archiveFailure { try sample.choose(at: 25_000) } == .missingPoints(2...2))
        #expect(try sample.choose(at: 10_000).manifest.point.number == 1)
        #expect(try sample.choose(at: 35_000).manifest.point.number == 3)
    }

    @Test func `a missing point before a partial one may have been whole`() throws {
        try sample.addChanges()
        try sample.addPoint { draft, _ in draft.markCatalogueUnreadable() }
        sample.files[sample.manifests[1].file.name] = nil
        #expect(archiveFailure { try sample.choose() } == .missingPoints(2...2))
    }

    @Test func `a reader forgets a second history that has left the place`() throws {
        let copy = sample.files
        try sample.addChanges()
        let other = sample.manifests[1].file
        sample.goBack(to: copy)
        for _ in 1...2 { try sample.addChanges() }
        sample.put(other)
        let archive = try sample.open()
        sample.files[other.name] = nil
        try sample.wait(archive.refresh)
        #expect(archive.index.points.map(\.number) == [1, 2, 3])
    }

    @Test func aTimeOutsideTheWindowIsRefusedWithTheWindow() throws {
        for _ in 1...2 { try sample.addChanges() }
        sample.time = 50_000
        try sample.addNote(oldest: 2)
        let times: [UInt64] = [20_000, 29_999, 30_000, 50_000]
        #expect(try times.map { try sample.choose(at: $0).manifest.point.number } == [2, 2, 3, 3])
        for time in [19_999, 50_001] as [UInt64] {
            let failure = try #require(archiveFailure { try sample.choose(at: time) })
            #expect(failure.kind == .outsideWindow)
            #expect(failure.description.hasSuffix("from 1970-01-01T00:00:20.000Z to 1970-01-01T00:00:50.000Z"))
        }
        #expect(try sample.wait(sample.open().measure) == sample.files.values.map(\.readableBytes).reduce(0, +))
    }

    @Test func anOutageIsToldFromAQuietTime() throws {
        sample.time = 900_000
        try sample.addPoint(parentHeldUntil: 500_000) { _, _ in }
        #expect(try sample.choose(at: 510_000).shortfall == nil)
        #expect(try sample.choose(at: 600_000).shortfall == .outage)
        #expect(try sample.choose(at: 600_000).heldUntil == 500_000)
    }

    @Test func partialPointsServeThePartsThatTheyHave() throws {
        for _ in 1...2 { try sample.addPoint { draft, _ in draft.markCatalogueUnreadable() } }
        #expect(try sample.choose().shortfall == .partialPoints(2))
        #expect(try sample.choose(.table(named: "orders")).shortfall == .partialPoints(2))
        #expect(try sample.choose(.part(.keys)).manifest.point.number == 3)
        #expect(
            try sample.manifests[2].parts.map(sample.open().index.window(of:)) == [10_000...30_000, 10_000...10_000])
    }

    @Test func aNameMeansTheTableThatHadItAtTheTime() throws {
        try sample.addPoint { draft, _ in draft.remove(.table(7)) }
        try sample.addPoint { draft, _ in draft.define(.table(8), name: "orders") }
        try sample.addPoint { draft, _ in draft.advanceBase(of: .table(8), to: nil) }
        let chosen = (1...4).map { try? sample.choose(.table(named: "orders"), at: $0 * 10_000).parts.map(\.id) }
        #expect(chosen == [[.table(7)], nil, nil, [.table(8)]])
    }

    @Test func pollingCostsThreeListingsAndFindsAManifestThatComesLate() throws {
        try sample.addNote()
        let archive = try sample.open()
        var calls: [MemoryBucket.Call] = []
        sample.bucket.fate = { call in
            calls.append(call)
            return .succeeds(after: .zero)
        }
        try sample.wait(archive.refresh)
        #expect(calls == [.list("notes"), .list("points"), .list("points")])
        for _ in 1...2 { try sample.addChanges() }
        sample.files[sample.manifests[1].file.name] = nil
        try sample.wait(archive.refresh)
        sample.put(sample.manifests[1].file)
        try sample.wait(archive.refresh)
        #expect(archive.index.points.map(\.number) == [1, 2, 3])
    }
}
