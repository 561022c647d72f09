import Ring
import StateMachines
import Synchronization

/// An engine that keeps its records in memory: for tests, caches, and nodes without a disk.
///
/// It uses the same index as ``LogEngine``. Its records exist as long as the object does.
public final class MemoryEngine: StorageEngine {
    private struct State: ~Copyable {
        var indexes = SpaceIndexes()
        /// The records. The offset in a slot is 8 times the index here, because slots store offsets in units of 8.
        var records: [Record?] = []
        var free: [Int] = []
        var keys: MemoryKeys = MemoryKeys()
        var nextSequence: UInt64 = 1
        var isClosed = false

        func record(_ space: Space, token: UInt64, key: ByteBuffer) -> Record? {
            var found: Record?
            indexes[space].forEachSlot(of: token) { slot in
                if let record = records[slot.offset / 8], record.key == key { found = record }
            }
            return found
        }

        /// Removes the record of a key. Its sequence number, if the caller has it, saves the search for the key.
        mutating func remove(_ space: Space, token: UInt64, key: ByteBuffer, sequence: UInt64?) {
            var slot = sequence.flatMap { indexes[space].remove(token, sequence: $0) }
            if slot == nil, let record = record(space, token: token, key: key) {
                slot = indexes[space].remove(token, sequence: record.sequence)
            }
            guard let slot else { return }
            records[slot.offset / 8] = nil
            free.append(slot.offset / 8)
        }

        mutating func insert(_ space: Space, _ record: Record, _ state: ValueState) {
            let position = free.popLast() ?? records.count
            if position == records.count { records.append(record) } else { records[position] = record }
            let byteCount = RecordHead.recordByteCount(
                keyCount: record.key.readableBytes, valueCount: record.value.readableBytes)
            indexes[space].insert(
                record.token,
                Slot(
                    hash: record.hash, sequence: record.sequence, segment: 0, offset: position * 8,
                    byteCount: byteCount,
                    oldest: 0, state: state, isClosed: space == .objects && ClosedKeys.contains(record.key)))
            guard space == .objects else { return }
            let count: Int = indexes.objects.usage.records
            keys.add(record.key, token: record.token, sequence: record.sequence, among: count)
        }
    }

    private let state = Mutex(State())

    /// The report of a start that found no store.
    public let recovery: RecoveryReport

    /// Creates an empty engine.
    public init() {
        var report = RecoveryReport()
        report.isNew = true
        recovery = report
    }

    /// Returns the newest record of a key (``StorageEngine/get(_:token:key:)``).
    public func get(_ space: Space, token: UInt64, key: ByteBuffer) throws(StorageFailure) -> Record? {
        try state.withLock { (state: inout sending State) throws(StorageFailure) in
            guard !state.isClosed else { throw .closed }
            return state.record(space, token: token, key: key)
        }
    }

    /// Returns the newest record of a key (``StorageEngine/getIfCached(_:token:key:)``). Never blocks.
    public func getIfCached(_ space: Space, token: UInt64, key: ByteBuffer) throws(StorageFailure) -> CachedRead {
        try get(space, token: token, key: key).map { .found($0) } ?? .absent
    }

    /// Stores a batch (``StorageEngine/append(_:durability:)``). `durability` makes no difference.
    @discardableResult
    public func append(_ batch: WriteBatch, durability: Durability) throws(StorageFailure) -> UInt64 {
        _ = try batch.byteCount()
        return try state.withLock { (state: inout sending State) throws(StorageFailure) in
            guard !state.isClosed else { throw .closed }
            let first = state.nextSequence
            for operation in batch.operations {
                state.remove(
                    operation.space, token: operation.token, key: operation.key, sequence: operation.replacing)
                if let value = operation.value {
                    // Copy both: a slice would keep the whole buffer in which it was received.
                    state.insert(
                        operation.space,
                        Record(
                            token: operation.token, key: ByteBuffer(bytes: operation.key.readableBytesView),
                            value: ByteBuffer(bytes: value.readableBytesView), hash: operation.hash,
                            sequence: state.nextSequence), operation.state)
                }
                state.nextSequence += 1
            }
            return first
        }
    }

    /// Returns `true`: the memory has no configured limit.
    public func hasRoom(for byteCount: Int, _ use: SpaceUse) -> Bool { true }

    /// The maximum size of a batch.
    public var batchByteLimit: Int { WriteBatch.byteLimit }

    /// Does nothing: there is no disk.
    public func sync() throws(StorageFailure) {
        try checkOpen()
    }

    /// Returns the entries of a token range (``StorageEngine/scan(_:tokens:after:limit:)``).
    public func scan(
        _ space: Space, tokens: ClosedRange<UInt64>, after cursor: ScanCursor?, limit: Int
    ) -> [IndexEntry] {
        guard limit > 0 else { return [] }
        return state.withLock { state in
            var entries: [IndexEntry] = []
            state.indexes[space].walk(from: tokens.lowerBound, after: cursor, through: tokens.upperBound) {
                token, slot in
                entries.append(slot.entry(token: token, mayHaveEnded: slot.ends))
                return entries.count < limit
            }
            return entries
        }
    }

    /// Returns the records of these entries (``StorageEngine/read(_:in:)``).
    public func read(_ entries: [IndexEntry], in space: Space) throws(StorageFailure) -> [Record?] {
        try state.withLock { (state: inout sending State) throws(StorageFailure) in
            guard !state.isClosed else { throw .closed }
            return entries.map { entry in
                state.indexes[space].slot(of: entry.token, sequence: entry.sequence).flatMap {
                    state.records[$0.offset / 8]
                }
            }
        }
    }

    /// Returns a summary of each partition (``StorageEngine/summaries(in:)``).
    public func summaries(in space: TokenSpace) -> [PartitionSummary] {
        state.withLock { $0.indexes[.objects].summarize(in: space) }
    }

    /// Counts the records of a token range (``StorageEngine/usage(of:tokens:)``).
    public func usage(of space: Space, tokens: ClosedRange<UInt64>) -> SpaceUsage {
        state.withLock { state in
            if tokens == 0...UInt64.max { return state.indexes[space].usage }
            var usage = SpaceUsage()
            state.indexes[space].walk(from: tokens.lowerBound, after: nil, through: tokens.upperBound) { _, slot in
                usage.count(slot)
                return true
            }
            return usage
        }
    }

    /// Does nothing: replaced records are freed at once, and expired values stay until they are replaced.
    @discardableResult
    public func compactStep(budget: Int, endedBy time: UInt32) throws(StorageFailure) -> CompactionProgress {
        try checkOpen()
        return CompactionProgress()
    }

    /// Does nothing: there is no log.
    public func checkpoint() throws(StorageFailure) {
        try checkOpen()
    }

    /// Throws ``StorageFailure/unsupported(_:)``.
    public func snapshot(into directory: String) throws(StorageFailure) {
        throw .unsupported("a snapshot of a store in memory")
    }

    /// Always 0: memory loses no records.
    public var lossSequence: UInt64 { 0 }

    /// Does nothing: records in memory were not promised to survive a restart.
    public func assumeLoss() {}

    /// Does nothing.
    public func forgetLoss() {}

    /// Does nothing: no record survives the stop.
    public func denyCleanStop() {}

    /// Returns nothing: memory has no damage.
    public func takeDamage() -> [SegmentDamage] { [] }

    /// Frees all records and closes the engine.
    public func close() throws(StorageFailure) {
        state.withLock { state in
            guard !state.isClosed else { return }
            // A closed engine does not need its next sequence number.
            state = State()
            state.isClosed = true
        }
    }

    /// The current counts and sizes of the engine.
    public var statistics: StorageStatistics {
        state.withLock { state in
            var statistics = StorageStatistics()
            for space in Space.allCases {
                statistics.records += state.indexes[space].usage.records
                statistics.liveBytes += state.indexes[space].usage.bytes
            }
            statistics.logBytes = statistics.liveBytes
            return statistics
        }
    }

    /// Returns the keys of the objects in their order. The first call takes O(keys), and other calls wait for it.
    func keyTables() throws(StorageFailure) -> [KeyTable] {
        try state.withLock { (state: inout sending State) throws(StorageFailure) in
            var keys: MemoryKeys = exchange(&state.keys, with: MemoryKeys())
            let tables: [KeyTable] = try keys.tables { (add) throws(StorageFailure) in
                var offsets: [Int] = []
                state.indexes.objects.walk(from: 0, after: nil, through: .max) { _, slot in
                    offsets.append(slot.offset / 8)
                    return true
                }
                for offset in offsets { try state.records[offset].map(add) }
            }
            state.keys = keys
            return tables
        }
    }

    private func checkOpen() throws(StorageFailure) {
        if state.withLock({ $0.isClosed }) { throw .closed }
    }
}
