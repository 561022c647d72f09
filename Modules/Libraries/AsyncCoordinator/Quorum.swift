import Causality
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
/// A read sees every write that has ended before it began, and repairs the stale copies that it meets. A write without
/// a context replaces whatever the key has. To change a value that others may change too, use ``update(_:with:)``, or
/// write with the context of ``read(_:)``.
///
/// A failure is a `RequestFailure`, whose missing members have the errors of the replicas. A write that has failed with
/// an unknown outcome may still take effect. If the task is cancelled, a request that is under way ends as if its time
/// were up, and a new one throws a `CancellationError`.
///
/// Each quorum that writes a key adds some 20 bytes to it for good, and a key takes 32,768 writers. So keep one
/// quorum for the life of a process.
public final class Quorum: Sendable {
    /// The values of a key, and the context with which a write replaces exactly these.
    public struct Reading: Sendable {
        /// None if the key is absent, and several after concurrent writes.
        public let values: [ByteBuffer]
        /// The writes that the read has seen. It is only valid for the same key.
        public let context: CausalContext

        fileprivate init(_ object: Object) {
            values = object.siblings.compactMap { if case .value(let bytes, _) = $0.content { bytes } else { nil } }
            context = object.context
        }
    }

    /// The most values of a key that a write with a context leaves. Writes with old contexts would add up to an object
    /// that no replica can decode.
    private static let siblingLimit: Int = 1024
    /// The most writers of a key. Replicas decode twice as many, which leaves room for concurrent ones.
    private static let writerLimit: Int = CausalityLimits().actors / 2

    private let replicas: [ReplicaCalls.Replica]
    private let timeout: Duration
    /// The actor of the writes without a context.
    private let actor: ActorID
    private let writeCount: Atomic<UInt64> = Atomic(0)
    private let contextWriter: ContextWriter

    /// Creates a quorum of 1 to 64 replicas. The timeout is for a read. A write can take twice as long, and one with a
    /// context waits once more for this quorum's earlier ones of its key.
    public init(replicas: [any QuorumReplica], timeout: Duration = .seconds(5)) {
        precondition((1...PositionSet.capacity).contains(replicas.count), "a quorum has 1 to 64 replicas")
        var generator = SystemRandomNumberGenerator()
        self.replicas = replicas.map(ReplicaCalls.Replica.init)
        self.timeout = min(timeout, .seconds(1 << 31))
        actor = ActorID(node: NodeID(from: &generator), epoch: 1)
        contextWriter = ContextWriter(from: ActorID(node: actor.node, epoch: actor.epoch + 1))
    }

    /// Returns the values of a key: none if it is absent, and several after concurrent writes.
    public func get(_ key: String) async throws -> [ByteBuffer] { try await read(key).values }

    /// Returns the values of a key with their context.
    public func read(_ key: String) async throws -> Reading {
        Reading(try await calls(for: key).read(writesBack: true))
    }

    /// Replaces the values of a key. A value has at most 64 MiB.
    public func put(_ value: ByteBuffer, for key: String) async throws {
        try await write(Self.content(value), to: key)
    }

    /// Replaces the values of a key by a string's UTF-8.
    public func put(_ text: String, for key: String) async throws {
        try await put(ByteBuffer(string: text), for: key)
    }

    /// Replaces the values that a read has returned with this context. Any others stay as siblings.
    public func put(_ value: ByteBuffer, for key: String, context: CausalContext) async throws {
        let content: Sibling.Content = try Self.content(value)
        try await write(to: key) { _ in (content, context) }
    }

    /// Removes the values of a key. A tombstone stays at the replicas, so that a stale copy cannot bring them back.
    public func delete(_ key: String) async throws { try await write(.tombstone, to: key) }

    /// Removes the values that a read has returned with this context. Any others stay.
    public func delete(_ key: String, context: CausalContext) async throws {
        try await write(to: key) { _ in (.tombstone, context) }
    }

    /// Reads the values of a key, and replaces them by the result of `change`, or removes them if that is `nil`.
    ///
    /// A concurrent write through another quorum stays as a sibling, so `change` has to merge the values that it gets.
    /// It is called once, and nothing is written if it throws.
    public func update(_ key: String, with change: ([ByteBuffer]) throws -> ByteBuffer?) async throws {
        try await write(to: key) { (try change($0.values).map(Self.content) ?? .tombstone, $0.context) }
    }

    /// Refuses a value that no replica could decode again.
    private static func content(_ value: ByteBuffer) throws(RequestFailure) -> Sibling.Content {
        let limit: Int = CausalityLimits().valueBytes
        guard value.readableBytes <= limit else { throw .tooLarge(limit: limit) }
        return .value(value, contentType: "")
    }

    private func write(_ content: Sibling.Content, to key: String) async throws {
        var object: Object = try await calls(for: key).read(writesBack: false)
        // The read may have missed a failed or concurrent write of this quorum. The new dot follows all of them.
        let earlier: UInt64 = writeCount.add(1, ordering: .relaxed).oldValue
        var seen: CausalContext = object.context
        if earlier > 0 { seen.merge(CausalContext(VersionVector([Dot(actor: actor, counter: earlier)]))) }
        object.write(content, timestamp: .zero, seeing: .seen(seen), as: actor)
        try await store(object, at: key)
    }

    private func write(to key: String, _ decide: (Reading) throws -> (Sibling.Content, CausalContext)) async throws {
        try await contextWriter.takeTurn(at: key, within: timeout) { actor in
            var object: Object = try await calls(for: key).read(writesBack: false)
            let (content, seen) = try decide(Reading(object))
            // A read leaves its context at a majority. Any other could hide writes that are yet to come.
            guard object.context.descends(from: seen) else {
                throw RequestFailure.invalid("the context is not from a read of this key")
            }
            object.write(content, timestamp: .zero, seeing: .seen(seen), as: actor)
            guard object.siblings.count <= Self.siblingLimit else {
                throw RequestFailure.tooManySiblings(limit: Self.siblingLimit)
            }
            try await store(object, at: key)
        }
    }

    private func store(_ object: Object, at key: String) async throws {
        guard object.context.entryCount <= Self.writerLimit else {
            throw RequestFailure.invalid("the key has had \(Self.writerLimit) writers; copy its value to another key")
        }
        try await calls(for: key).write(object)
    }

    private func calls(for key: String) throws -> ReplicaCalls {
        try Task.checkCancellation()
        return ReplicaCalls(key: key, replicas: replicas, timeout: timeout)
    }
}
