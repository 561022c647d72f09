import StateMachines
import Storage

/// A `LocalStore` for tasks. It waits for the disk on threads of its own, so that a slow disk stalls no other task.
/// One thread writes and eight read, until the store is released.
///
/// Its methods are those of `LocalStore`. A cancellation does not end them, so their outcome is always known.
public final class AsyncLocalStore: Sendable {
    /// The same store, for callers that may block.
    public let blocking: LocalStore

    /// There is only one, so that `close` comes after the writes that have begun.
    private let writer: DiskThreads = DiskThreads(count: 1)
    private let readers: DiskThreads = DiskThreads(count: 8)

    /// Wraps an open store.
    public init(_ store: LocalStore) {
        blocking = store
    }

    /// Opens the store in a folder, and creates both if they do not exist.
    public convenience init(folder: String) async throws(StorageFailure) {
        self.init(try await DiskThreads(count: 1).run { () throws(StorageFailure) in try LocalStore(folder: folder) })
    }

    /// Returns the value of a key, or `nil` if it has none.
    public func get(_ key: String) async throws(StorageFailure) -> ByteBuffer? {
        try await get(ByteBuffer(string: key))
    }

    /// Returns the value of a key of any bytes.
    public func get(_ key: ByteBuffer) async throws(StorageFailure) -> ByteBuffer? {
        if let value = try blocking.getIfCached(key) { return value }
        return try await readers.run { [blocking] () throws(StorageFailure) in try blocking.get(key) }
    }

    /// Returns the first entries whose keys begin with a prefix, in the order of their bytes.
    public func entries(prefix: String = "", after: ByteBuffer? = nil, limit: Int = 1000) async throws(StorageFailure)
        -> [LocalStore.Entry]
    {
        try await entries(prefix: ByteBuffer(string: prefix), after: after, limit: limit)
    }

    /// Returns the first entries whose keys begin with some bytes.
    public func entries(prefix: ByteBuffer, after: ByteBuffer? = nil, limit: Int = 1000) async throws(StorageFailure)
        -> [LocalStore.Entry]
    {
        try await readers.run { [blocking] () throws(StorageFailure) in
            try blocking.entries(prefix: prefix, after: after, limit: limit)
        }
    }

    /// Stores a value, in place of the key's earlier one.
    public func put(_ value: ByteBuffer, for key: String) async throws(StorageFailure) {
        try await put(value, for: ByteBuffer(string: key))
    }

    /// Stores a string's UTF-8.
    public func put(_ text: String, for key: String) async throws(StorageFailure) {
        try await put(ByteBuffer(string: text), for: key)
    }

    /// Stores a value under a key of any bytes.
    public func put(_ value: ByteBuffer, for key: ByteBuffer) async throws(StorageFailure) {
        var batch = LocalStore.Batch()
        batch.put(value, for: key)
        try await write(batch)
    }

    /// Removes a key, if it exists.
    public func delete(_ key: String) async throws(StorageFailure) { try await delete(ByteBuffer(string: key)) }

    /// Removes a key of any bytes.
    public func delete(_ key: ByteBuffer) async throws(StorageFailure) {
        var batch = LocalStore.Batch()
        batch.delete(key)
        try await write(batch)
    }

    /// Applies a batch as a whole.
    public func write(_ batch: LocalStore.Batch) async throws(StorageFailure) {
        let ticket: GroupCommit.Ticket = try blocking.begin(batch)
        try await writer.run { [blocking] () throws(StorageFailure) in try blocking.commits.finish(ticket) }
    }

    /// Closes the store after the writes that have begun, and frees its folder for others.
    public func close() async throws(StorageFailure) {
        try await writer.run { [blocking] () throws(StorageFailure) in try blocking.close() }
    }
}
