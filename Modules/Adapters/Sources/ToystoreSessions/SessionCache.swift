import Causality
import ClusterClient
import FoundationEssentials
import StateMachines

/// The sessions of a server's users, as JSON in a cluster or an embedded node.
///
/// A session has a fixed lifetime. Once it was ended, it stays so, even if another request is updating it. A delete
/// could not promise that, because a concurrent write survives it. So ``end(_:)`` writes a marker instead, which
/// overrules its siblings, and expires with them.
///
/// All methods throw a `ClientFailure` if the store cannot serve them, and the error of `Codable` if a session cannot
/// be encoded or decoded.
public struct SessionCache<Session: Codable, Store: KeyValueStore>: Sendable {
    private let store: Store
    private let lifetime: Duration
    private let prefix: String
    private let options: RequestOptions

    /// Creates a cache.
    ///
    /// - Parameters:
    ///   - type: What a session contains.
    ///   - store: The client or the node.
    ///   - lifetime: The time from the start of a session to its expiry, at least a millisecond.
    ///   - prefix: What the keys of the sessions begin with.
    ///   - options: The options of all requests. With the default, strict majorities, each read sees that a session was
    ///     ended. With weaker ones, an ended session can be used until the replicas have converged.
    public init(
        of type: Session.Type, in store: Store, lifetime: Duration, prefix: String = "session/",
        options: RequestOptions = RequestOptions(read: .quorum, write: .quorum, sloppy: false)
    ) {
        self.store = store
        self.lifetime = lifetime
        self.prefix = prefix
        self.options = options
    }

    /// Stores a new session, and returns its ID.
    public func begin(_ session: Session) async throws -> SessionID {
        let id = SessionID()
        try await store.put(
            json(of: session), for: key(of: id), contentType: Self.contentType, timeToLive: lifetime, options: options)
        return id
    }

    /// Returns a session, or `nil` if it is unknown, has expired or was ended.
    public func session(for id: SessionID) async throws -> Session? {
        try await read(id)?.value.decoded(as: Session.self)
    }

    /// Changes a session without extending its lifetime. Of concurrent updates, the last one wins.
    ///
    /// - Returns: The changed session, or `nil` if it was unknown, expired or ended before the call.
    @discardableResult
    public func update(_ id: SessionID, _ change: (inout Session) async throws -> Void) async throws -> Session? {
        guard let stored = try await read(id) else { return nil }
        var session = try stored.value.decoded(as: Session.self)
        try await change(&session)
        try await replace(stored, of: id, with: .value(json(of: session), contentType: Self.contentType))
        return session
    }

    /// Ends a session for good. Succeeds even if it is unknown, has expired or was ended.
    public func end(_ id: SessionID) async throws {
        guard let stored = try await read(id) else { return }
        try await replace(stored, of: id, with: .value(ByteBuffer(), contentType: ""))
    }

    /// The newest value of a session that has not ended, and the context of its read.
    private typealias Stored = (value: StoredValue, seen: WriteContext)

    private static var contentType: String { "application/json" }

    private func read(_ id: SessionID) async throws -> Stored? {
        let result = try await store.get(key(of: id), options: options)
        // The marker of an end is empty, which JSON never is.
        let hasEnded = result.values.contains { $0.bytes.readableBytes == 0 }
        guard !hasEnded, let newest = result.values.first else { return nil }
        return (newest, result.seen)
    }

    /// Replaces only what was read. That was not a marker, so no write ever replaces one.
    private func replace(_ stored: Stored, of id: SessionID, with content: Sibling.Content) async throws {
        let expiry: Expiry = stored.value.expiry.map { .at(milliseconds: $0) } ?? .never
        _ = try await store.perform(
            PutRequest(key: key(of: id), content: content, seeing: stored.seen, expiry: expiry, options: options))
    }

    private func key(of id: SessionID) -> ByteBuffer {
        ByteBuffer(string: prefix + id.rawValue)
    }

    private func json(of session: Session) throws -> ByteBuffer {
        ByteBuffer(bytes: try JSONEncoder().encode(session))
    }
}
