import GroupSnapshots
import IdealComponents
import StateMachines
import Testing

@testable import ClusterArchive

struct ArchiveVerificationTests {
    @Test(arguments: [true, false])
    func theVerdictNamesExactlyTheReadsThatABadFileSpoils(isMissing: Bool) throws {
        let history = try RandomHistory(seed: isMissing ? 3 : 5, points: 8)
        let sample = history.sample
        sample.limits = ArchiveFileLimits()
        for (name, bytes) in sample.files {
            sample.files[name] = isMissing ? nil : ByteBuffer(bytes.readableBytesView.dropLast(bytes.readableBytes / 2))
            defer { sample.files[name] = bytes }
            guard let archive = try? sample.open() else {
                #expect(name.hasPrefix("labels") || name.hasPrefix("notes"))
                continue
            }
            let verdict = try sample.verify()
            #expect(!isMissing || name.hasPrefix("data") || verdict.flaws.count == 1, "\(name)")
            for (point, manifest) in zip(1..., sample.manifests) {
                for part in manifest.parts where part.isRestorable {
                    let losses = verdict.losses.filter { $0.points.contains(point) }
                    let isLost = losses.contains { $0.parts?.contains(part.title) ?? true }
                    let rows = try? sample.read([PartSelection(part.id)], at: point, in: archive)[0]
                    let expected = isLost ? nil : history.states[point][part.id].map(ChangedRow.sorted)
                    #expect(rows == expected, "\(part.title) at \(point), with a bad \(name)")
                }
            }
        }
    }

    @Test func eachFileIsReadOnceAndALostBackupIsNamed() throws {
        let sample = try Self.threeRounds()
        try sample.addNote(oldest: 6, backupAt: 2)
        var reads: [String] = []
        sample.bucket.fate = { call in
            if case .get(let name) = call { reads.append(name) }
            return .succeeds(after: .zero)
        }
        #expect(try sample.verify().isSound)
        #expect(reads.sorted() == sample.files.keys.sorted())
        sample.files[sample.manifests[1].file.name] = nil
        let verdict = try sample.verify()
        #expect(verdict.lostBackups.map(\.reason) == [.missingPoints(2...2)])
        #expect(verdict.losses.isEmpty)
    }

    @Test(arguments: 1...24)
    func anArchiverCausesNoFalseAlarm(beforeCall moment: Int) throws {
        let sample = try Self.threeRounds()
        try sample.addNote()
        let before = sample.files
        try sample.addChanges()
        try sample.addNote(oldest: 6, backupAt: 1)
        let after = exchange(&sample.files, with: before)
        var calls = 0
        sample.bucket.pageSize = 2
        sample.bucket.fate = { [store = sample.bucket.store] _ in
            calls += 1
            if calls == moment { store.files = after }
            return .succeeds(after: .zero)
        }
        #expect(try sample.verify() == ArchiveVerdict())
        #expect(calls >= moment)
    }

    @Test func aBucketThatStaysAwayGivesNoVerdict() throws {
        let sample = try Self.threeRounds()
        let call = MemoryBucket.Call.get(sample.manifests[2].contents.files[0].name)
        sample.bucket.fate = { $0 == call ? .fails(after: .zero, effectAfter: nil) : .succeeds(after: .zero) }
        #expect(archiveFailure(of: sample.verify)?.kind == .unavailable)
    }

    private static func threeRounds() throws -> SampleArchive {
        let sample = try SampleArchive()
        for _ in 1...3 {
            try sample.addBases()
            try sample.addChanges()
        }
        return sample
    }
}
