import Hashing
import StateMachines
import Synchronization

/// A durable map from keys to bytes, in a folder. `PosixDisk` adds `LocalStore(folder:)`, and `AsyncLocalStore` for
/// tasks.
///
/// A key is some bytes, or a string's UTF-8. A write returns once it is synced, and does its share of compaction. Any
/// thread may use the store, and concurrent writes share their syncs. Each call blocks while it waits for the disk. The
/// keys take about 40 bytes of memory each, and the values stay on the disk.
public final class LocalStore: Sendable {
    /// A key with its value.
    public struct Entry: Hashable, Sendable {
        /// The key. `String(buffer:)` gives its text.
        public let key: ByteBuffer
        /// The value.
        public let value: ByteBuffer
    }

    /// Puts and deletes that take effect in their order, and all together or not at all, even in a crash.
    public struct Batch: Sendable {
        fileprivate var records: WriteBatch = WriteBatch()

        /// Creates an empty batch.
        public init() {}

        /// Adds a put.
        public mutating func put(_ value: ByteBuffer, for key: ByteBuffer) {
            records.put(.objects, token: Token(key: key).value, key: key, value: value, hash: 0)
        }

        /// Adds a put.
        public mutating func put(_ value: ByteBuffer, for key: String) { put(value, for: ByteBuffer(string: key)) }

        /// Adds a put of a string's UTF-8.
        public mutating func put(_ text: String, for key: String) { put(ByteBuffer(string: text), for: key) }

        /// Adds a delete.
        public mutating func delete(_ key: ByteBuffer) {
            records.drop(.objects, token: Token(key: key).value, key: key)
        }

        /// Adds a delete.
        public mutating func delete(_ key: String) { delete(ByteBuffer(string: key)) }
    }

    /// The engine, for statistics and snapshots, and for ``LogEngine/forgetLoss()``.
    public let engine: LogEngine
    package let commits: GroupCommit

    /// Creates a map on an open engine, which must not have other users.
    public init(engine: LogEngine) {
        self.engine = engine
        commits = GroupCommit(to: engine)
    }

    /// Opens the store in a folder. An engine would take a user's file `MANIFEST` for a damaged one, and replace it.
    package convenience init(on fileSystem: any FileSystem, folder: String, configuration: LogEngine.Configuration)
        throws(StorageFailure)
    {
        try fileSystem.createDirectory(folder)
        let names: [String] = try fileSystem.list(folder)
        if !names.contains(where: { FileName.segmentNumber($0) != nil }) {
            for name in [FileName.manifest, FileName.newManifest] where names.contains(name) {
                let start: ByteBuffer = try fileSystem.openFile(folder + "/" + name).read(8, at: 0)
                // A crash can leave the new one without its bytes.
                let isTorn: Bool = name == FileName.newManifest && start.readableBytesView.allSatisfy { $0 == 0 }
                guard start == ByteBuffer(integer: Manifest.magic) || isTorn else {
                    throw .unsupported(
                        "a store beside the file \(folder)/\(name), which is not its own: use another folder")
                }
            }
        }
        self.init(engine: try LogEngine(fileSystem, directory: folder, configuration: configuration))
    }

    /// Returns the value of a key, or `nil` if it has none.
    ///
    /// Throws ``StorageFailure/damaged`` if its record is damaged, or if the disk has lost records that may have been
    /// newer. Write the key again, or give up all such records with ``LogEngine/forgetLoss()``.
    public func get(_ key: String) throws(StorageFailure) -> ByteBuffer? { try get(ByteBuffer(string: key)) }

    /// Returns the value of a key of any bytes.
    @_disfavoredOverload
    public func get(_ key: ByteBuffer) throws(StorageFailure) -> ByteBuffer? {
        try value(of: engine.get(.objects, token: Token(key: key).value, key: key))
    }

    /// Returns the result of `get` if that needs no disk, and otherwise `nil`.
    package func getIfCached(_ key: ByteBuffer) throws(StorageFailure) -> ByteBuffer?? {
        switch try engine.getIfCached(.objects, token: Token(key: key).value, key: key) {
        case .found(let record): .some(try value(of: record))
        case .absent: .some(try value(of: nil))
        case .wouldBlock: .none
        }
    }

    /// Returns the first entries whose keys begin with a prefix, in the order of their bytes. If there are `limit` of
    /// them, pass the last key as `after` to get the next ones.
    ///
    /// It is not a snapshot: a concurrent batch may show in part. It throws ``StorageFailure/damaged`` rather than
    /// leave out a key. The first listing reads the whole log, to sort the keys.
    public func entries(prefix: String = "", after: ByteBuffer? = nil, limit: Int = 1000) throws(StorageFailure)
        -> [Entry]
    {
        try entries(prefix: ByteBuffer(string: prefix), after: after, limit: limit)
    }

    /// Returns the first entries whose keys begin with some bytes.
    public func entries(prefix: ByteBuffer, after: ByteBuffer? = nil, limit: Int = 1000) throws(StorageFailure)
        -> [Entry]
    {
        let whole: KeyRange = KeyRange(prefix: prefix)
        let range: KeyRange = after.map { whole.after($0, isReversed: false) } ?? whole
        guard range.contains(range.start) else { return [] }
        while true {
            let storedCount: Int = engine.tables.withLock { $0.storedCount }
            do throws(StorageFailure) {
                return try entries(in: range, limit: limit)
            } catch .busy where engine.tables.withLock({ $0.storedCount }) > storedCount {
                // An attempt stores only some of the missing tables of keys.
                continue
            }
        }
    }

    /// Stores a value, in place of the key's earlier one.
    public func put(_ value: ByteBuffer, for key: String) throws(StorageFailure) {
        try put(value, for: ByteBuffer(string: key))
    }

    /// Stores a string's UTF-8.
    public func put(_ text: String, for key: String) throws(StorageFailure) {
        try put(ByteBuffer(string: text), for: key)
    }

    /// Stores a value under a key of any bytes.
    public func put(_ value: ByteBuffer, for key: ByteBuffer) throws(StorageFailure) {
        var batch = Batch()
        batch.put(value, for: key)
        try write(batch)
    }

    /// Removes a key, if it exists. That also works on a full disk.
    public func delete(_ key: String) throws(StorageFailure) { try delete(ByteBuffer(string: key)) }

    /// Removes a key of any bytes.
    @_disfavoredOverload
    public func delete(_ key: ByteBuffer) throws(StorageFailure) {
        var batch = Batch()
        batch.delete(key)
        try write(batch)
    }

    /// Applies a batch, with one sync. It has at most 1 GiB, and about a million operations.
    public func write(_ batch: Batch) throws(StorageFailure) { try commits.finish(begin(batch)) }

    /// Queues a batch for the next sync, without waiting. Pass the result to ``commits``.
    package func begin(_ batch: Batch) throws(StorageFailure) -> GroupCommit.Ticket { try commits.add(batch.records) }

    /// Closes the store, and frees its folder for others. Without this, the next start takes longer.
    public func close() throws(StorageFailure) { try engine.close() }

    private func value(of record: Record?) throws(StorageFailure) -> ByteBuffer? {
        guard record?.sequence ?? 0 >= engine.lossSequence else { throw .damaged }
        return record?.value
    }

    private func entries(in range: KeyRange, limit: Int) throws(StorageFailure) -> [Entry] {
        try engine.withKeyTables { (set) throws(StorageFailure) in
            guard set.unknown.isEmpty, engine.lossSequence == 0 else { throw .damaged }
            var keys: KeyMerge = try KeyMerge(set.tables, in: range, isReversed: false)
            var entries: [Entry] = []
            while entries.count < limit, let key = try keys.next()?.key {
                if let value = try get(key) { entries.append(Entry(key: key.detached, value: value)) }
            }
            return entries
        }
    }
}
