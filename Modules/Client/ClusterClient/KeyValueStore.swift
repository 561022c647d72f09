import Causality
import Coordinator
import KeyQueries
import StateMachines

/// A key-value store: a cluster behind a ``ToystoreClient``, or a node in the same process. Code that takes
/// `some KeyValueStore` can run with a cluster and be tested with an embedded node.
///
/// ```swift
/// func add(_ item: String, to cart: String, in store: some KeyValueStore) async throws {
///     let read = try await store.get(cart)
///     let items = read.values.compactMap(\.text) + [item]
///     try await store.put(items.joined(separator: "\n"), for: cart, seeing: read.seen)
/// }
/// ```
///
/// A key is 1 to 4096 arbitrary bytes. All methods are safe to call concurrently. Each ends by the request's deadline,
/// or at once when its task is cancelled.
public protocol KeyValueStore: Sendable {
    /// Performs a read; ``get(_:options:)-(ByteBuffer,_)`` is its short form.
    func perform(_ request: GetRequest) async throws(ClientFailure) -> ReadResult

    /// Performs a write or a delete; `put` and `delete` are its short forms. If it fails, the failure's `outcome` tells
    /// whether the write may have taken effect.
    func perform(_ request: PutRequest) async throws(ClientFailure) -> WriteResult

    /// Gets one page of keys; ``keys(prefix:options:)-(ByteBuffer,_)`` goes through all of them. It fails if too few
    /// replicas answer, rather than leave out their keys.
    func perform(_ request: ListRequest) async throws(ClientFailure) -> KeyPage

    /// Performs an atomic operation; `increment`, `updateAtomically`, and `put` and `delete` with `if:` call this. By
    /// default, it refuses. A store that wraps another one passes the request on.
    func perform(_ request: AtomicRequest) async throws(AtomicFailure) -> AtomicResult

    /// Gets one page of keys in the order of their bytes; ``entries(_:)`` goes through all of them. By default, it
    /// refuses. A store that wraps another one passes the request on.
    func perform(_ request: RangeRequest) async throws(ClientFailure) -> RangePage

    /// Gets one page of a feed; ``changes(prefix:after:)-(ByteBuffer,_)`` asks for one after another. The deadline is
    /// the request's wait plus the store's time limit. By default, it refuses. A store that wraps another one passes
    /// the request on.
    func perform(_ request: ChangesRequest) async throws(FeedFailure) -> ChangePage
}

extension KeyValueStore {
    /// Reads a key: its values, and the context for the next write.
    ///
    /// If the key is absent, deleted or expired, the result has no values; this is not a failure.
    @inlinable
    public func get(
        _ key: ByteBuffer, options: RequestOptions = RequestOptions()
    ) async throws(ClientFailure) -> ReadResult {
        try await perform(GetRequest(key: key, options: options))
    }

    /// Writes a value. The cluster's nodes limit its size.
    ///
    /// - Parameters:
    ///   - value: The bytes.
    ///   - key: The key.
    ///   - contentType: The media type, at most 255 bytes of UTF-8.
    ///   - seen: What the write replaces: everything that W replicas have, or only what a read returned
    ///     (``ReadResult/seen``), so that values written since then stay as siblings.
    ///   - precondition: What must hold. Otherwise the write fails with `preconditionFailed`. With one, the write is
    ///     atomic, as in the form with `if:`.
    ///   - timeToLive: How long the value exists, at least a millisecond; `nil` for ever. The clock of
    ///     this host does not matter.
    ///   - options: How many replicas must store the value, and the time limit.
    /// - Throws: A failure whose `outcome` tells whether the write may have taken effect.
    @discardableResult
    public func put(
        _ value: ByteBuffer, for key: ByteBuffer, contentType: String = "", seeing seen: WriteContext = .everythingHere,
        precondition: Precondition = .none, timeToLive: Duration? = nil, options: RequestOptions = RequestOptions()
    ) async throws(ClientFailure) -> WriteResult {
        try await perform(
            PutRequest(
                key: key, content: .value(value, contentType: contentType), seeing: seen, precondition: precondition,
                expiry: Expiry(timeToLive: timeToLive), options: options))
    }

    /// Deletes a key. Succeeds even if the key does not exist. Parameters and failures are those of a put.
    @discardableResult
    public func delete(
        _ key: ByteBuffer, seeing seen: WriteContext = .everythingHere, precondition: Precondition = .none,
        options: RequestOptions = RequestOptions()
    ) async throws(ClientFailure) -> WriteResult {
        try await perform(
            PutRequest(
                key: key, content: .tombstone, seeing: seen, precondition: precondition, options: options))
    }
}

extension Expiry {
    /// Creates the expiry of a time to live, which is `nil` for ever. Throws `invalid` if that is too short.
    package init(timeToLive: Duration?) throws(ClientFailure) {
        if let timeToLive, timeToLive < .milliseconds(1) {
            throw .invalid("the time to live must be at least a millisecond")
        }
        self = timeToLive.map { .after(milliseconds: UInt64(millisecondsOf: $0)) } ?? .never
    }
}

extension UInt64 {
    /// Creates the number of whole milliseconds in a duration that is not negative, clamped to the largest number.
    fileprivate init(millisecondsOf duration: Duration) {
        let (seconds, attoseconds) = duration.components
        let (product, overflow) = UInt64(seconds).multipliedReportingOverflow(by: 1000)
        let (sum, carry) = product.addingReportingOverflow(UInt64(attoseconds / 1_000_000_000_000_000))
        self = overflow || carry ? .max : sum
    }
}
