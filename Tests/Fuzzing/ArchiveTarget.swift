import GroupSnapshots
import IdealComponents
import StateMachines

@testable import ClusterArchive

extension FuzzTarget {
    /// Blocks, compression and names; and the content of each other file of an archive, which gets right checksums.
    static func archives() throws -> FuzzTarget {
        let sample = try SampleArchive()
        try sample.addBases(ChangedRow.numbered(8))
        try sample.addChanges()
        try sample.addPoint { draft, _ in draft.beginRound() }
        try sample.addNote(oldest: 2, backupAt: 1)
        let files = sample.files
        let block = RowBlock(rows: ChangedRow.numbered(8) + [ChangedRow("a", nil)]).content
        var parts: [FuzzTarget] = [
            FuzzTarget(seeds: [block]) { input in
                require((try? RowBlock(content: input))?.content ?? input == input, "a block has two encodings")
            },
            FuzzTarget(seeds: [ArchiveCodec.compressed(block)]) { _ = try? ArchiveCodec.inflated($0) },
            FuzzTarget(texts: files.keys.sorted()) { readArchive(files, with: ByteBuffer(), as: $0) },
        ]
        for (name, bytes) in files.sorted(by: { $0.key < $1.key }) where !name.hasPrefix(ArchiveNames.data) {
            let content = try sample.codec.decode(ArchiveFile(name: name, bytes: bytes)) { $0 }
            parts.append(FuzzTarget(seeds: [content]) { readArchive(files, with: $0, as: name) })
        }
        return FuzzTarget(oneOf: parts)
    }

    private static func readArchive(_ files: [String: ByteBuffer], with content: ByteBuffer, as name: String) {
        let sample = succeeding("making an archive") { try SampleArchive() }
        // Reads that were made ahead would count as leaks.
        defer { sample.scheduler.run(for: .seconds(1)) }
        sample.files = files
        sample.put(succeeding("making a file") { try sample.codec.file(name, with: content) })
        guard let verdict = try? sample.verify(), let archive = try? sample.open() else { return }
        for scope in [PointScope.everything, .table(named: "orders")] {
            for time in [nil, 25_000] as [UInt64?] {
                guard let chosen = try? sample.choose(scope, at: time) else { continue }
                _ = chosen.parts.map(archive.index.window(of:))
                let rows = try? sample.read(chosen.parts.map { PartSelection($0.id) }, at: chosen.manifest.point.number)
                require(rows != nil || !verdict.isSound, "a verified point cannot be read")
            }
        }
    }
}
