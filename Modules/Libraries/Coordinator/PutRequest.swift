import Causality
import StateMachines

/// A write of one key; a delete is the write of a tombstone.
public struct PutRequest: Equatable, Sendable {
    /// The key, 1 to 4096 arbitrary bytes.
    public var key: ByteBuffer
    /// The value with its content type, or a tombstone.
    public var content: Sibling.Content
    /// The writes that the client has seen: everything that W replicas have, or only those of a context.
    public var seeing: WriteContext
    /// The condition under which the write is applied. The Swift client and an embedded node check it atomically.
    public var precondition: Precondition
    /// The time at which the value expires.
    public var expiry: Expiry
    /// Whether the response includes the whole object as its coordinator has it.
    public var returnsObject: Bool
    /// W, PW, DW, sloppy or strict, and the timeout.
    public var options: RequestOptions
    /// Whether only the coordinator checks the precondition, as with `atomic=false` in HTTP. The write then needs no
    /// majority, but in a failure two writes can both pass, and become siblings.
    public var isPlain: Bool = false

    /// Creates a write of `content` at `key`.
    public init(
        key: ByteBuffer, content: Sibling.Content, seeing: WriteContext = .everythingHere,
        precondition: Precondition = .none, expiry: Expiry = .never, returnsObject: Bool = false,
        options: RequestOptions = RequestOptions()
    ) {
        self.key = key
        self.content = content
        self.seeing = seeing
        self.precondition = precondition
        self.expiry = expiry
        self.returnsObject = returnsObject
        self.options = options
    }

    /// Whether the write replaces what its coordinator has not seen. One that is meant for an absent or unchanged key
    /// does not: it becomes a sibling of the values that would have failed its precondition.
    package var replacesUnseen: Bool {
        seeing == .everythingHere && (precondition == .none || precondition == .present)
    }
}
