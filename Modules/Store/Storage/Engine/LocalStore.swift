import Hashing
import StateMachines
import Synchronization

/// A durable map from strings to bytes, in a folder. `PosixDisk` adds `LocalStore(folder:)`.
///
/// A write returns once it is synced, and does its share of compaction. Any thread may use the store; each call blocks
/// while it waits for the disk. The keys take about 40 bytes of memory each, and the values stay on the disk.
public final class LocalStore: Sendable {
    /// The least bytes that are written between two checkpoints. A start after a crash reads these again.
    private static let checkpointBytes: Int = 64 << 20

    /// The engine, for statistics and snapshots, and for ``LogEngine/forgetLoss()``.
    public let engine: LogEngine
    private let bytesSinceCheckpoint: Mutex<Int> = Mutex(0)

    /// Creates a map on an open engine, which must not have other users.
    public init(engine: LogEngine) {
        self.engine = engine
    }

    /// Returns the value of a key, or `nil` if it has none.
    ///
    /// Throws ``StorageFailure/damaged`` if its record is damaged, or if the disk has lost records that may have been
    /// newer. Write the key again, or give up all such records with ``LogEngine/forgetLoss()``.
    public func get(_ key: String) throws(StorageFailure) -> ByteBuffer? {
        let bytes = ByteBuffer(string: key)
        let record: Record? = try engine.get(.objects, token: Token(key: bytes).value, key: bytes)
        guard record?.sequence ?? 0 >= engine.lossSequence else { throw .damaged }
        return record?.value
    }

    /// Stores a value, in place of the key's earlier one.
    public func put(_ value: ByteBuffer, for key: String) throws(StorageFailure) {
        let bytes = ByteBuffer(string: key)
        var batch = WriteBatch()
        batch.put(.objects, token: Token(key: bytes).value, key: bytes, value: value, hash: 0)
        try write(batch)
    }

    /// Stores a string's UTF-8.
    public func put(_ text: String, for key: String) throws(StorageFailure) {
        try put(ByteBuffer(string: text), for: key)
    }

    /// Removes a key, if it exists. That also works on a full disk.
    public func delete(_ key: String) throws(StorageFailure) {
        let bytes = ByteBuffer(string: key)
        var batch = WriteBatch()
        batch.drop(.objects, token: Token(key: bytes).value, key: bytes)
        try write(batch)
    }

    /// Closes the store, and frees its folder for others. Without this, the next start takes longer.
    public func close() throws(StorageFailure) { try engine.close() }

    private func write(_ batch: WriteBatch) throws(StorageFailure) {
        let byteCount: Int = try batch.byteCount()
        // The upkeep comes first, so that it can make room. If it fails, the write tells whether that matters.
        _ = try? engine.compactStep(budget: max(4 * byteCount, 64 << 10))
        while !engine.hasRoom(for: byteCount, batch.spaceUse),
            (try? engine.compactStep(budget: 4 << 20))?.hasMore == true
        {}
        let records: Int = engine.usage(of: .objects, tokens: 0...UInt64.max).records
        let isDue: Bool = bytesSinceCheckpoint.withLock { written in
            // A checkpoint takes less than a tenth of that.
            let isDue: Bool = written >= max(Self.checkpointBytes, 512 * records)
            written = isDue ? byteCount : written + byteCount
            return isDue
        }
        if isDue { try? engine.checkpoint() }
        try engine.append(batch, durability: .sync)
    }
}
