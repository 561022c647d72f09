import ArchivePlaces
import ClusterArchive
import CommandSupport
import GroupSnapshots
import StateMachines

/// The rows of a part at a point, for asynchronous code.
struct PartRows: Sendable {
    private static let batchRows: Int = 2048
    /// Clients wait while a database runs a request. A larger row is alone in its batch.
    private static let batchBytes: Int = 256 << 10

    let part: ArchivedPart
    /// The size of the slices in the archive.
    let storedBytes: Int
    let loop: JobLoop
    let reader: JobLoop.Held<PartReader>

    /// Reads and sorts the changes of some parts. The scratch files last as long as the archive is open.
    static func prepare(
        _ parts: [ArchivedPart], under prefix: ByteBuffer, at manifest: PointManifest, in archive: OpenArchive,
        on console: Console
    ) async throws -> [PartRows] {
        let loop = archive.loop
        let selections = parts.map { ClusterArchive.PartSelection($0.id, prefix: prefix) }
        let point = try await loop.hold { PointReader(manifest, in: archive.reader.value, scratch: archive.scratch) }
        let readers: JobLoop.Held<[PartReader]> = try await archive.showing("reading the changes", on: console) {
            (point.value.readPoints, point.value.pointCount)
        } during: {
            try await loop.holdResult { point.value.prepare(selections, then: $0) }
        }
        var all: [PartRows] = []
        for (index, part) in parts.enumerated() {
            let reader = try await loop.hold { readers.value[index] }
            let storedBytes = try await loop.read { reader.value.byteCount }
            all.append(PartRows(part: part, storedBytes: storedBytes, loop: loop, reader: reader))
        }
        return all
    }

    /// Passes all rows, in batches that fit into a request. The progress counts ``storedBytes``.
    func forEachBatch(progress: BackupProgress? = nil, _ body: ([ChangedRow]) async throws -> Void) async throws {
        loop.execute { reader.value.rewind() }
        var shown = 0
        while true {
            let rows = try await loop.run { (next: @escaping ArchiveCompletion<[ChangedRow]>) in
                reader.value.read(then: next)
            }
            guard !rows.isEmpty else { return }
            var rest = rows[...]
            while !rest.isEmpty { try await body(Self.takeBatch(from: &rest)) }
            let readBytes = try await loop.read { reader.value.readBytes }
            progress?.advance(by: readBytes - shown)
            shown = readBytes
        }
    }

    static func byteCount(of row: ChangedRow) -> Int { row.key.readableBytes + (row.value?.readableBytes ?? 0) }

    private static func takeBatch(from rest: inout ArraySlice<ChangedRow>) -> [ChangedRow] {
        var batch: [ChangedRow] = []
        var room = batchBytes
        while batch.count < batchRows, let row = rest.first, batch.isEmpty || byteCount(of: row) <= room {
            room -= byteCount(of: row)
            batch.append(rest.removeFirst())
        }
        return batch
    }
}
