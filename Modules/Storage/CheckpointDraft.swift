import StateMachines

/// A checkpoint that is being written: the index as it was at one position of the log, and the file so far.
///
/// The draft shares the arrays of the index, which copies a leaf before it changes it. So writes can go on between the
/// steps, and the file is the same as if it had been written at once.
struct CheckpointDraft: Sendable {
    /// The number of bytes after which the file is synced, so that no sync takes long.
    private static let syncByteCount = 1 << 20

    /// The entry of the manifest that will name the file.
    let checkpoint: Manifest.Checkpoint
    /// The number of index entries.
    let entryCount: Int
    private let file: any StorageFile
    /// The branches that are not completely written, last to first.
    private var branches: [(space: Space, leaves: ArraySlice<TokenIndex.Leaf>)] = []
    /// The content of the last block: the expiry times of each segment's values.
    private var ends = ByteBuffer()
    private var blockCount = 0
    private var byteCount = 0
    private var syncedByteCount = 0

    /// Creates a draft of the catalog as it is now. O(branches + segments).
    init(_ checkpoint: Manifest.Checkpoint, of catalog: borrowing Catalog, in file: any StorageFile) {
        self.checkpoint = checkpoint
        self.file = file
        entryCount = catalog.entryCount
        for space in Space.allCases {
            branches += catalog[space].branches.map { (space, $0.leaves[...]) }
        }
        branches.reverse()
        for segment in catalog.segments {
            for step in segment.ends.steps {
                ends.writeMultipleIntegers(segment.number, step.end, UInt64(step.byteCount))
            }
        }
    }

    /// The approximate number of bytes that are still to be written.
    var bytesLeft: Int { max(CheckpointFormat.byteCount(entries: entryCount) - byteCount, 0) }

    /// Writes about `budget` bytes, and at least one leaf. Returns whether the file is complete and synced.
    mutating func write(budget: Int) throws(StorageFailure) -> Bool {
        if byteCount == 0 { try append(CheckpointFormat.header(number: checkpoint.number, count: entryCount)) }
        var left = max(budget, 1)
        while left > 0, let space = branches.last?.space {
            let entries = takeEntries(of: space, budget: left)
            let count = entries.readableBytes / CheckpointFormat.entryByteCount
            if count > 0 { try appendBlock(entries, count: count, space: space.rawValue) }
            left -= entries.readableBytes
        }
        let isComplete = left > 0
        if isComplete {
            let count = ends.readableBytes / CheckpointFormat.endByteCount
            try appendBlock(ends, count: count, space: CheckpointFormat.endsBlock)
        }
        if isComplete || byteCount - syncedByteCount >= Self.syncByteCount {
            try file.dataSync()
            syncedByteCount = byteCount
        }
        return isComplete
    }

    /// Removes the next leaves of a space, as many as fit into a block, and returns their encoded entries.
    private mutating func takeEntries(of space: Space, budget: Int) -> ByteBuffer {
        let limit = CheckpointFormat.blockEntryLimit * CheckpointFormat.entryByteCount
        var entries = ByteBuffer()
        entries.writeFields(byteLimit: limit) { writer in
            while writer.byteCount < budget, branches.last?.space == space {
                guard let leaf = branches[branches.count - 1].leaves.first else {
                    branches.removeLast()
                    continue
                }
                guard writer.byteCount + leaf.count * CheckpointFormat.entryByteCount <= limit else { return }
                for entry in leaf.entries {
                    writer.writeInteger(entry.token)
                    entry.slot.encode(into: &writer)
                }
                branches[branches.count - 1].leaves.removeFirst()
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
