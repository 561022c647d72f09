import PlantedBugs
import StateMachines
import Synchronization

/// A checkpoint that is being written: the index as it was at one position of the log, and the file so far.
///
/// The draft reads snapshots of the indexes. So writes can go on between the steps, and the file has the same entries
/// as if it had been written at once.
struct CheckpointDraft: Sendable {
    /// The number of bytes after which the file is synced, so that no sync takes long.
    private static let syncByteCount = 1 << 20

    /// The entry of the manifest that will name the file.
    let checkpoint: Manifest.Checkpoint
    /// The number of index entries.
    let entryCount: Int
    private let file: any StorageFile
    /// The spaces that are not completely written.
    private var spaces = Space.allCases[...]
    /// The content of the last block: the expiry times of each segment's values.
    private var ends = ByteBuffer()
    private var drops: ByteBuffer = ByteBuffer()
    private var blockCount = 0
    private var byteCount = 0
    private var syncedByteCount = 0

    /// Creates a draft of the catalog as it is now, and begins the snapshots. O(segments).
    init(_ checkpoint: Manifest.Checkpoint, of catalog: inout Catalog, in file: any StorageFile) {
        self.checkpoint = checkpoint
        self.file = file
        entryCount = catalog.entryCount
        for space in Space.allCases { catalog[space].beginSnapshot() }
        for segment in catalog.segments {
            for step in segment.ends.steps {
                ends.writeMultipleIntegers(segment.number, step.end, UInt64(step.byteCount))
            }
            for span in segment.unindexed.spans where !PlantedBug.checkpointForgetsDrops.isPlanted {
                drops.writeMultipleIntegers(segment.number, span.oldest, span.written, UInt64(span.byteCount))
            }
        }
    }

    /// The approximate number of bytes that are still to be written.
    var bytesLeft: Int { max(CheckpointFormat.byteCount(entries: entryCount) - byteCount, 0) }

    /// Writes about `budget` bytes, and at least 64 entries. Returns whether the file is complete and synced.
    mutating func write(budget: Int, from catalog: borrowing Mutex<Catalog>) throws(StorageFailure) -> Bool {
        if byteCount == 0 {
            let version =
                drops.readableBytes > 0 ? CheckpointFormat.versionWithUnindexedDrops : CheckpointFormat.version
            try append(CheckpointFormat.header(number: checkpoint.number, count: entryCount, version: version))
        }
        var left = max(budget, 1)
        while left > 0, let space = spaces.first {
            let limit = min(max(left / CheckpointFormat.entryByteCount + 1, 64), CheckpointFormat.blockEntryLimit)
            let entries = catalog.withLock { Self.takeEntries(limit, from: &$0[space]) }
            let count = entries.readableBytes / CheckpointFormat.entryByteCount
            if count < limit { spaces.removeFirst() }
            if count > 0 { try appendBlock(entries, count: count, space: space.rawValue) }
            left -= entries.readableBytes
        }
        let isComplete = left > 0
        if isComplete {
            let count = ends.readableBytes / CheckpointFormat.endByteCount
            try appendBlock(ends, count: count, space: CheckpointFormat.endsBlock)
            let spanCount = drops.readableBytes / CheckpointFormat.spanByteCount
            if spanCount > 0 { try appendBlock(drops, count: spanCount, space: CheckpointFormat.dropsBlock) }
        }
        if isComplete || byteCount - syncedByteCount >= Self.syncByteCount {
            try file.dataSync()
            syncedByteCount = byteCount
        }
        return isComplete
    }

    /// Returns the next entries of an index's snapshot, encoded.
    private static func takeEntries(_ limit: Int, from index: inout TokenIndex) -> ByteBuffer {
        var entries = ByteBuffer()
        entries.writeFields(byteLimit: limit * CheckpointFormat.entryByteCount) { writer in
            _ = index.readSnapshot(limit) { entry in
                writer.writeInteger(entry.token)
                entry.slot.encode(into: &writer)
            }
        }
        return entries
    }

    private mutating func appendBlock(_ entries: ByteBuffer, count: Int, space: UInt8) throws(StorageFailure) {
        var header = ByteBuffer()
        header.writeMultipleIntegers(
            UInt32(count), UInt32(space),
            CheckpointFormat.check(entries, space: space, number: checkpoint.number, block: blockCount))
        try append(header, entries)
        blockCount += 1
    }

    private mutating func append(_ pieces: ByteBuffer...) throws(StorageFailure) {
        try file.write(pieces, at: byteCount)
        byteCount += pieces.reduce(0) { $0 + $1.readableBytes }
    }
}
