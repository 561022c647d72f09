import Causality
import StateMachines

/// A client's write, as a node passes it to its store.
package struct ClientWrite: Sendable {
    /// What a store does with a write. Only writes without a context have more than the first stage.
    package enum Stage: Sendable {
        /// The coordinator checks the write, and gives it a dot and a timestamp.
        case first
        /// The first stage of a write that has read first, and also replaces this copy of other replicas.
        case informed(by: Object)
        /// The first stage of an early expiry, with a timestamp that is given.
        case backdated(HybridTimestamp)
        /// The coordinator of a page's delete removes its copy without a tombstone, in place of the first stage.
        case discard
    }

    private struct Fields {
        var token: UInt64
        var key: ByteBuffer
        var content: Sibling.Content
        var seeing: WriteContext
        var precondition: Precondition
        var expiry: Expiry
        var recovered: Object?
        var generation: ReapGeneration
        var latest: Instant
        var stage: Stage = .first
        var canReadFirst: Bool = false
        var lacksMajority: Bool = false
    }

    /// Copies of a write share their fields until one changes, so that a copy counts only one reference.
    // Unchecked, because a write changes its box only if no other has it.
    private final class Box: @unchecked Sendable {
        var fields: Fields

        init(_ fields: consuming Fields) {
            self.fields = fields
        }
    }

    private var box: Box

    package var stage: Stage {
        get { box.fields.stage }
        set { ownBox().fields.stage = newValue }
    }
    /// Whether the store is to answer ``StoreRefusal/reapedLately`` if that applies.
    package var canReadFirst: Bool {
        get { box.fields.canReadFirst }
        set { ownBox().fields.canReadFirst = newValue }
    }
    /// Whether the coordinator cannot reach a majority, so that a key with an atomic write must not be written.
    package var lacksMajority: Bool {
        get { box.fields.lacksMajority }
        set { ownBox().fields.lacksMajority = newValue }
    }
    /// The key's token.
    package var token: UInt64 {
        get { box.fields.token }
        set { ownBox().fields.token = newValue }
    }
    /// The key.
    package var key: ByteBuffer {
        get { box.fields.key }
        set { ownBox().fields.key = newValue }
    }
    /// The new value, or a tombstone.
    package var content: Sibling.Content {
        get { box.fields.content }
        set { ownBox().fields.content = newValue }
    }
    /// The writes that the client has seen.
    package var seeing: WriteContext {
        get { box.fields.seeing }
        set { ownBox().fields.seeing = newValue }
    }
    /// The condition that the local copy has to meet.
    package var precondition: Precondition {
        get { box.fields.precondition }
        set { ownBox().fields.precondition = newValue }
    }
    /// When the value expires.
    package var expiry: Expiry {
        get { box.fields.expiry }
        set { ownBox().fields.expiry = newValue }
    }
    /// What other replicas have of the key. If the local copy is damaged or lost, the write is rejected without this:
    /// the new copy would lack earlier writes, but look complete.
    package var recovered: Object? {
        get { box.fields.recovered }
        set { ownBox().fields.recovered = newValue }
    }
    /// The generation under which ``recovered`` was read, or the object of the stage `informed`.
    package var generation: ReapGeneration {
        get { box.fields.generation }
        set { ownBox().fields.generation = newValue }
    }
    /// The last instant at which the write may be prepared. After it, the client may have been told that the outcome is
    /// unknown, and other writes may have followed. The caller of ``ObjectStore/prepare(_:wall:)`` checks it.
    package var latest: Instant {
        get { box.fields.latest }
        set { ownBox().fields.latest = newValue }
    }

    /// What the first stage adds to the local copy.
    var copyOfOthers: Object? {
        if case .informed(let object) = stage { object } else { recovered }
    }

    /// The size of the key, the value and the context that comes with them in memory, in bytes.
    package var variableByteCount: Int {
        key.readableBytes + content.byteCount + (copyOfOthers?.context.entryCount ?? 0) * 32
    }

    /// Creates a write from its parts.
    package init(
        token: UInt64, key: ByteBuffer, content: Sibling.Content, seeing: WriteContext,
        precondition: Precondition = .none, expiry: Expiry = .never, recovered: Object? = nil,
        generation: ReapGeneration = .first, latest: Instant = .distantFuture
    ) {
        box = Box(
            Fields(
                token: token, key: key, content: content, seeing: seeing, precondition: precondition, expiry: expiry,
                recovered: recovered, generation: generation, latest: latest))
    }

    private mutating func ownBox() -> Box {
        if !isKnownUniquelyReferenced(&box) { box = Box(box.fields) }
        return box
    }
}
