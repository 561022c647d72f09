public import Causality
import Coordinator
import StateMachines
import Synchronization

/// A place that keeps copies of keys for a ``Quorum``, such as a server of your own.
public protocol QuorumReplica: Sendable {
    /// Returns the copy of a key, or `nil` if there is none.
    func copy(of key: String) async throws -> Object?

    /// Merges an object into the key's copy with `Object.merge(_:)`, in one step, and returns once that is stored.
    func merge(_ object: Object, into key: String) async throws
}

/// Reads and writes keys at a majority of some replicas, so that the others may be slow or down.
///
/// A read sees every write that has ended before it began, and repairs the stale copies that it meets. Writes through
/// different quorums that overlap in time are all kept, until the next write replaces them. A failure is a
/// `RequestFailure`; a write that has failed with an unknown outcome may still take effect. If the task is cancelled,
/// a request that is under way ends as if its time were up, and a new one throws a `CancellationError`.
///
/// Each quorum that writes a key adds some 20 bytes to it for good, so keep one for the life of a process.
public final class Quorum: Sendable {
    private let replicas: [any QuorumReplica]
    private let timeout: Duration
    private let actor: ActorID
    private let writeCount: Atomic<UInt64> = Atomic(0)

    /// Creates a quorum of 1 to 64 replicas. The timeout is for a read; a write can take twice as long.
    public init(replicas: [any QuorumReplica], timeout: Duration = .seconds(5)) {
        precondition((1...PositionSet.capacity).contains(replicas.count), "a quorum has 1 to 64 replicas")
        var generator = SystemRandomNumberGenerator()
        self.replicas = replicas
        self.timeout = min(timeout, .seconds(1 << 31))
        actor = ActorID(node: NodeID(from: &generator), epoch: 1)
    }

    /// Returns the values of a key: none if it is absent, and several after concurrent writes.
    public func get(_ key: String) async throws -> [ByteBuffer] {
        try await calls(for: key).read(writesBack: true).siblings.compactMap {
            if case .value(let bytes, _) = $0.content { bytes } else { nil }
        }
    }

    /// Replaces the values of a key.
    public func put(_ value: ByteBuffer, for key: String) async throws {
        try await write(.value(value, contentType: ""), to: key)
    }

    /// Replaces the values of a key by a string's UTF-8.
    public func put(_ text: String, for key: String) async throws {
        try await put(ByteBuffer(string: text), for: key)
    }

    /// Removes the values of a key. A tombstone stays at the replicas, so that a stale copy cannot bring them back.
    public func delete(_ key: String) async throws { try await write(.tombstone, to: key) }

    private func write(_ content: Sibling.Content, to key: String) async throws {
        var object: Object = try await calls(for: key).read(writesBack: false)
        // The read may have missed a failed or concurrent write of this quorum. The new dot follows all of them.
        let earlier: UInt64 = writeCount.add(1, ordering: .relaxed).oldValue
        var seen: CausalContext = object.context
        if earlier > 0 { seen.merge(CausalContext(VersionVector([Dot(actor: actor, counter: earlier)]))) }
        object.write(content, timestamp: .zero, seeing: .seen(seen), as: actor)
        try await calls(for: key).write(object)
    }

    private func calls(for key: String) throws -> ReplicaCalls {
        try Task.checkCancellation()
        return ReplicaCalls(key: key, replicas: replicas, timeout: timeout)
    }
}
