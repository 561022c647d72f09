#if Hummingbird
import Causality
import ClusterClient
import FoundationEssentials
import Hummingbird
import StateMachines

/// Hummingbird's storage of values between requests, in a cluster or an embedded node.
///
/// Values are stored as JSON. Hummingbird knows only one value for a key, so among siblings, the last write wins.
/// The driver neither runs nor closes the store: add a client to the application's services yourself.
public struct ToystorePersistDriver<Store: KeyValueStore>: PersistDriver {
    private let store: Store
    private let prefix: String
    private let options: RequestOptions

    /// Creates a driver that stores each key under `prefix`, and makes its requests with `options`.
    public init(store: Store, prefix: String = "persist/", options: RequestOptions = RequestOptions()) {
        self.store = store
        self.prefix = prefix
        self.options = options
    }

    /// Stores a value if the key has none, and otherwise throws `PersistError.duplicate`.
    ///
    /// It is atomic: of concurrent calls, at most one succeeds. So it needs a majority of the key's owners.
    public func create(key: String, value: some Codable & Sendable, expires: Duration?) async throws {
        let stored = try await read(key)
        guard stored.latest == nil else { throw PersistError.duplicate }
        // A value that a later delete hides would fail `absent`, although `get` does not return it.
        let condition: AtomicCondition = stored.values.isEmpty ? .absent : .unchanged(since: stored.context)
        let json = ByteBuffer(bytes: try JSONEncoder().encode(value))
        do throws(AtomicFailure) {
            try await store.put(
                json, for: ByteBuffer(string: prefix + key), if: condition, contentType: "application/json",
                timeToLive: expires.map { max($0, .milliseconds(1)) },
                timeout: options.timeout.map(Duration.nanoseconds))
        } catch {
            guard error.outcome == .conditionFailed else { throw error.cause }
            throw PersistError.duplicate
        }
    }

    /// Stores a value. Without `expires`, it keeps the expiry of the value that it replaces, which costs a read.
    public func set(key: String, value: some Codable & Sendable, expires: Duration?) async throws {
        let expiry: Expiry =
            if let expires {
                Expiry(expires)
            } else {
                try await read(key).latest?.expiry.map { .at(milliseconds: $0) } ?? .never
            }
        try await write(value, for: key, expiry: expiry)
    }

    /// Returns the value of a key, or `nil`. Throws `PersistError.invalidConversion` if it is not of this type.
    public func get<Object: Codable & Sendable>(key: String, as type: Object.Type) async throws -> Object? {
        try await getWithTTL(key: key, as: type)?.object
    }

    /// Returns the value of a key, and its remaining time if it expires.
    ///
    /// The cluster's clock decides when the value expires, but the remaining time is measured by that of this host.
    public func getWithTTL<Object: Codable & Sendable>(
        key: String, as type: Object.Type
    ) async throws -> (object: Object, ttl: Duration?)? {
        guard let value = try await read(key).latest else { return nil }
        guard let object = try? value.decoded(as: type) else { throw PersistError.invalidConversion }
        let now = Duration.seconds(Date().timeIntervalSince1970)
        return (object, value.expiry.map { max(.milliseconds($0) - now, .zero) })
    }

    /// Deletes a key. Succeeds even if it has no value.
    public func remove(key: String) async throws {
        try await store.delete(prefix + key, options: options)
    }

    private func read(_ key: String) async throws -> ReadResult {
        try await store.get(prefix + key, options: options)
    }

    private func write(
        _ value: some Encodable, for key: String, expiry: Expiry
    ) async throws {
        let json = ByteBuffer(bytes: try JSONEncoder().encode(value))
        _ = try await store.perform(
            PutRequest(
                key: ByteBuffer(string: prefix + key), content: .value(json, contentType: "application/json"),
                expiry: expiry, options: options))
    }
}

extension Expiry {
    /// Creates the expiry after a duration. Hummingbird allows any, and the store needs at least a millisecond.
    fileprivate init(_ duration: Duration) {
        let milliseconds = UInt64(clamping: duration.attoseconds / Duration.milliseconds(1).attoseconds)
        self = .after(milliseconds: max(milliseconds, 1))
    }
}
#else
/// A placeholder, which lets the compiler say what is missing.
@available(*, unavailable, message: "depend on the package toystore with traits: [\"Hummingbird\"]")
public struct ToystorePersistDriver<Store> {}
#endif
