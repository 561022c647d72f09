public import Causality
import StateMachines

/// A request that a client can send to any node.
public enum Request: Equatable, Sendable {
    /// Read a key.
    case get(GetRequest)
    /// Write or delete a key.
    indirect case put(PutRequest)

    /// The key of the request.
    public var key: ByteBuffer {
        switch self {
        case .get(let request): request.key
        case .put(let request): request.key
        }
    }

    /// The options of the request.
    public var options: RequestOptions {
        switch self {
        case .get(let request): request.options
        case .put(let request): request.options
        }
    }

    /// Returns the request with a time to live replaced by a fixed expiry, so that it does not depend on which node
    /// coordinates the write. A strict read keeps the time, by which it judges whether an atomic write has expired.
    ///
    /// - Parameter wall: The time when the node received the request, in milliseconds since 1970.
    public func withFixedExpiry(receivedAt wall: @autoclosure () -> UInt64) -> Request {
        Request(KeyRequest(self).withFixedExpiry(at: CommonTime(wall()))) ?? self
    }
}

/// A read of one key.
public struct GetRequest: Hashable, Sendable {
    /// The key, 1 to ``RequestLimits/keyBytes`` arbitrary bytes.
    public var key: ByteBuffer
    /// R, PR, sloppy or strict, and the timeout.
    public var options: RequestOptions
    /// Whether a sloppy read becomes a strict one if the key has a register. It is not sent to another node.
    package var isStrictForRegisters = false
    /// If the read ``followsRegisters``, when the node has received it, in milliseconds since 1970; `nil` if
    /// the node had read only its own clock.
    package var arrival: UInt64? = 0

    /// Whether the read must not return a vote that may never be chosen.
    package var followsRegisters: Bool { !options.sloppy || isStrictForRegisters }

    /// Creates a read of `key`.
    public init(key: ByteBuffer, options: RequestOptions = RequestOptions()) {
        self.key = key
        self.options = options
    }
}

/// A write of one key; a delete is the write of a tombstone.
public struct PutRequest: Equatable, Sendable {
    /// The key, 1 to ``RequestLimits/keyBytes`` arbitrary bytes.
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

    /// An atomic operation that passes through a program's hands. Only conversions look at it.
    var carried: AtomicOperation?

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

/// Limits for the requests of clients. Repair and handoff of existing data are exempt.
public enum RequestLimits {
    /// The maximum length of a key in bytes; the minimum is 1.
    public static let keyBytes = 4096
}
