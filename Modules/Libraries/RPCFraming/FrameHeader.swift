import StateMachines

/// The kind of a frame, one byte.
///
/// 0 is not valid, so that a run of zeros is never a frame. 1 to 15 belong to the connection itself (handshake,
/// keepalive) and never reach a delegate; 16 to 255 are messages.
@frozen
public struct FrameKind: RawRepresentable, Hashable, Sendable {
    /// The byte on the wire.
    public let rawValue: UInt8

    /// Creates the kind with this byte. Any byte is accepted here; a decoder rejects 0.
    @inlinable
    public init(rawValue: UInt8) {
        self.rawValue = rawValue
    }

    /// The initiator's first frame: a ``Hello``.
    public static let hello = FrameKind(rawValue: 1)
    /// The acceptor's first frame: a ``HandshakeReply``.
    public static let handshakeReply = FrameKind(rawValue: 2)
    /// A keepalive probe, answered by a ``pong`` with the same request ID.
    public static let ping = FrameKind(rawValue: 3)
    /// The answer to a ``ping``.
    public static let pong = FrameKind(rawValue: 4)

    /// Whether the frame is a message, rather than one of the connection itself.
    @inlinable
    public var isMessage: Bool { rawValue >= 16 }
}

/// The flags of a frame. Undefined bits must be zero; a decoder rejects others.
@frozen
public struct FrameFlags: OptionSet, Hashable, Sendable {
    /// The byte on the wire.
    public let rawValue: UInt8

    /// Creates the flags with these bits.
    @inlinable
    public init(rawValue: UInt8) {
        self.rawValue = rawValue
    }

    /// The frame is a reply, to the request with the same ID from the other end.
    public static let reply = FrameFlags(rawValue: 1)
    /// The request failed; the payload of the reply is a typed error.
    public static let failure = FrameFlags(rawValue: 2)
    /// The node that replies has too much work. Only for a remote end with the feature of the same name.
    package static let congestion: FrameFlags = FrameFlags(rawValue: 4)
    /// All bits that are defined in this version.
    public static let defined: FrameFlags = [.reply, .failure, .congestion]
}

/// The part of a frame between its length and its payload.
@frozen
public struct FrameHeader: Hashable, Sendable {
    /// The kind of the frame.
    public var kind: FrameKind
    /// Whether the frame is a request, a reply or a failure.
    public var flags: FrameFlags
    /// The number that matches a reply with its request; chosen by the requester, and repeated in the reply.
    public var requestID: UInt64

    /// Creates a header; without flags it is that of a request or a one-way message.
    @inlinable
    public init(kind: FrameKind, flags: FrameFlags = [], requestID: UInt64) {
        self.kind = kind
        self.flags = flags
        self.requestID = requestID
    }

    /// The request ID of the last reply of a node that stops: it coordinates no write that it has not answered.
    package static let farewellID: UInt64 = .max

    /// The size of the length field in bytes.
    public static let lengthByteCount = 4
    /// The size of kind, flags and request ID in bytes, and so the smallest valid length.
    public static let byteCount = 10
    /// The size of everything but the payload in bytes.
    public static let overhead = lengthByteCount + byteCount
    /// The default limit for the length, which applies to frames from clients: 16 MiB.
    public static let defaultLengthLimit = 16 << 20
    /// The largest length of a frame from a node, to another node or to a client: 272 MiB.
    ///
    /// Each coordinator limits the objects that clients write to 8 MiB. Merging those of several coordinators can give
    /// larger ones, so the largest record of a store has to fit, with the rest of its message.
    public static let nodeLengthLimit: Int = ObjectSize.envelopeLimit
    /// The same for a remote end without the feature `largeFrames`, which closes the connection at a longer frame.
    package static let basicNodeLengthLimit: Int = 72 << 20
}
