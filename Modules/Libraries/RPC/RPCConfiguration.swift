import RPCFraming

/// The limits and timeouts of connections. The defaults suit a local network.
public struct RPCConfiguration: Sendable {
    /// The largest frame that a client may send, by its length field: 16 MiB. Must be the same at every node
    /// and client of a cluster.
    public var frameLengthLimit = FrameHeader.defaultLengthLimit
    /// The largest frame that a node may send, to another node or to a client: 272 MiB. This is far more than clients
    /// can create, because repair and handoff of existing data must always succeed. Must be the same at every node and
    /// client of a cluster. With this default, a remote end that does not announce as much is sent at most 72 MiB.
    public var nodeFrameLengthLimit = FrameHeader.nodeLengthLimit
    /// The most bytes that are queued in one connection, not counting those in the channel: 32 MiB.
    /// Beyond it a send is `busy`. One frame above 16 MiB that is written in place does not count.
    public var outboundByteLimit = 32 << 20
    /// The most bytes that are queued in one connection before it is open: 4 MiB.
    public var connectingByteLimit = 4 << 20
    /// The level above which the channel takes no more bytes, 1 MiB. Further bytes are queued in the connection.
    public var channelHighWatermark = 1 << 20
    /// The level below which the channel takes bytes again: 256 KiB.
    public var channelLowWatermark = 256 << 10
    /// The size from which payloads are sent without a copy into the outbound buffer: 32 KiB.
    public var copyFreePayloadSize = 32 << 10

    /// The time limit for opening a TCP connection: 3 s.
    public var connectTimeout: Duration = .seconds(3)
    /// The time limit for the handshake at either end, and for writing the last bytes of a connection that closes: 5 s.
    public var handshakeTimeout: Duration = .seconds(5)
    /// The length of a silent interval, after which a connection sends a ping: 2 s.
    public var keepaliveInterval: Duration = .seconds(2)
    /// The number of silent intervals in a row after which a connection is closed: 3, so a dead one
    /// is closed after 6 to 8 s.
    public var silentIntervalLimit = 3

    /// The most open connections of one listener. Further ones are rejected as `busy`.
    public var connectionLimit = 10_000
    /// The most connections of one listener that are still in their handshake. Beyond it, the one that has waited
    /// longest is closed without a reply.
    public var handshakingConnectionLimit = 512

    /// The first delay before reconnecting to a lost peer: 50 ms. Each failure doubles it.
    public var backoffBase: Duration = .milliseconds(50)
    /// The longest delay before reconnecting to a lost peer: 5 s.
    public var backoffLimit: Duration = .seconds(5)

    /// Returns the limit for the frames of a kind. Those of groups have whole commands and replies of the atomic Redis
    /// port, and those of restores have whole objects.
    static func frameLimit(of kind: FrameKind, usual: Int) -> Int {
        if kind == .group { return max(usual, 4 * min(usual, FrameHeader.basicNodeLengthLimit)) }
        return kind.carriesRestores ? max(usual, FrameHeader.nodeLengthLimit) : usual
    }

    /// Returns the highest limit of any kind.
    static func highestFrameLimit(usual: Int) -> Int {
        max(frameLimit(of: .group, usual: usual), frameLimit(of: .backup, usual: usual))
    }

    /// Creates a configuration with the defaults.
    public init() {}
}
