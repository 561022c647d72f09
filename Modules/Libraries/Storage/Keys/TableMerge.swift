import StateMachines
import Synchronization

/// A ``MergedTable`` that is being written, in steps. It leaves out the keys that its segments have lost.
struct TableMerge: Sendable {
    static let fileName: String = "keys.merging"
    /// The keys of one step, for which listings wait.
    private static let stepKeyCount: Int = 4096
    /// The number of bytes after which the file is synced, so that no sync holds up the log's for long.
    private static let syncByteCount: Int = 4 << 20

    let result: MergedTable
    let inputs: [KeyTable]
    private let file: any StorageFile
    private var merge: KeyMerge
    private var directory: KeyTable.Directory
    private var syncedByteCount: Int = 0

    init(_ inputs: [KeyTable], of segments: ClosedRange<UInt32>, in engine: LogEngine) throws(StorageFailure) {
        guard engine.hasRoomForTable(of: inputs.reduce(0) { $0 + $1.byteCount }) else { throw .full }
        self.inputs = inputs
        directory = KeyTable.Directory(
            newestSequence: inputs.map(\.directory.newestSequence).max() ?? 0, sources: engine.tableSeeds(in: segments))
        result = MergedTable(of: segments, from: directory.sources)
        merge = try KeyMerge(inputs, in: KeyRange(prefix: ByteBuffer()), isReversed: false)
        file = try engine.fileSystem.createFresh(engine.path(Self.fileName))
    }

    private var byteCount: Int { directory.fences.last?.offsets.upperBound ?? 0 }

    /// Merges some keys. Returns their size, or `nil` once the file is complete and has its name.
    mutating func step(in engine: LogEngine) throws(StorageFailure) -> Int? {
        var entries: [KeyTable.Entry] = []
        while entries.count < Self.stepKeyCount, let entry = try merge.next() { entries.append(entry) }
        try append(try present(among: entries, in: engine), in: engine)
        guard merge.isAtEnd else { return entries.reduce(0) { $0 + 12 + $1.key.readableBytes } }
        // If a buffered write were lost, the record that it has replaced would need its key again.
        try engine.sync()
        try file.write([directory.encode(seed: result.seed)], at: byteCount)
        try file.dataSync()
        try engine.fileSystem.rename(engine.path(Self.fileName), to: engine.path(result.fileName))
        try engine.fileSystem.syncDirectory(engine.directory)
        return nil
    }

    /// A key whose record has moved on is in the table of a later segment.
    private func present(among entries: [KeyTable.Entry], in engine: LogEngine) throws(StorageFailure)
        -> KeyTableBuilder
    {
        var builder: KeyTableBuilder = KeyTableBuilder()
        for start in stride(from: 0, to: entries.count, by: 256) {
            let part: ArraySlice<KeyTable.Entry> = entries[start...].prefix(256)
            let found: [KeyTable.Entry]? = engine.catalog.withLock { catalog in
                // Beside damage, the next start may have records that this index lacks.
                guard catalog.isSound else { return nil }
                return part.filter { entry in
                    var isHere = false
                    catalog.forEachSlot(of: entry.token, in: .objects) {
                        if !$0.isDrop, result.segments.contains($0.segment) { isHere = true }
                    }
                    return isHere
                }
            }
            guard let found else { throw .damaged }
            for entry in found { builder.add(entry.key, token: entry.token, sequence: 0) }
        }
        return builder
    }

    private mutating func append(_ builder: consuming KeyTableBuilder, in engine: LogEngine) throws(StorageFailure) {
        guard builder.count > 0 else { return }
        let (start, total): (Int, Int) = (byteCount, directory.fences.last?.total ?? 0)
        let (blocks, part) = builder.finish(seed: result.seed, at: start)
        guard engine.hasRoomForTable(of: blocks.readableBytes) else { throw .full }
        try file.write([blocks], at: start)
        directory.fences += part.fences.map {
            KeyTable.Fence(bound: $0.bound, offsets: $0.offsets, total: total + $0.total)
        }
        directory.lastKey = part.lastKey
        guard byteCount - syncedByteCount >= Self.syncByteCount else { return }
        try file.dataSync()
        syncedByteCount = byteCount
    }
}
