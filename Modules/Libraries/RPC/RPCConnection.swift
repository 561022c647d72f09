import ConnectionAdmission
import NIOCore
import RPCFraming
import StateMachines

/// A framed connection, bound to one event loop and used only on it.
///
/// Frames are appended to one outbound buffer, which ``flush()`` writes in one go: a frame needs no task, actor, lock
/// or promise. Until the handshake is done the delegate gets no events, and frames that an initiator already sends are
/// queued. The delegate is told of the end exactly once.
///
/// Both directions are bounded. If the remote end reads too slowly, up to ``RPCConfiguration/outboundByteLimit`` bytes
/// are queued; then sends are `busy`. An acceptor whose replies are not read stops reading requests as well. An
/// initiator never stops reading, so that two full connections cannot wait for each other.
public final class RPCConnection {
    /// The end that opened the connection.
    enum Side {
        /// This end, to reach the node `expecting`, or any node if it is `nil`.
        case initiator(Hello, expecting: NodeID?)
        /// The remote end. The place is that of the handshake.
        case acceptor(RPCAcceptor, ConnectionCounts, ConnectionPlace)
    }

    enum Phase: UInt8 {
        case connecting, handshaking, open, closed
    }

    /// The event loop of the connection.
    public let eventLoop: any EventLoop
    /// The remote end, once the connection is open.
    public internal(set) var remote: RemoteEnd?
    /// Whether the channel takes bytes. If not, they are queued here.
    public internal(set) var isWritable = true

    let side: Side
    let configuration: RPCConfiguration
    /// The largest frame that this end may send: the limit for a client is lower than for a node.
    private let sentLengthLimit: Int
    /// Whether the remote end has the feature `largeFrames`.
    var readsLargeFrames: Bool = false
    /// The largest frame that the remote end may send, unless it is for a group.
    var receivedLengthLimit: Int = Hello.frameLengthLimit
    let observer: RPCObserver?
    /// See ``PeerDialer/admit``.
    var admitAcceptor: (@Sendable (ProtocolFeatures) -> HandshakeRefusal?)?
    /// What an initiator announces besides the features of its hello, and does not expect back.
    var furtherFeatures: ProtocolFeatures = []
    var phase = Phase.connecting
    var closeReason: ConnectionCloseReason?
    var delegate: (any RPCConnectionDelegate)?
    var context: ChannelHandlerContext?

    var decoder = FrameDecoder(lengthLimit: Hello.frameLengthLimit)
    var outbound = OutboundBytes()
    var pingID: UInt64 = 0

    /// The timer of the handshake, then of the keepalive, then of the last bytes: only one runs at a time.
    var timer: Scheduled<Void>?
    var heardSinceTick = false
    var silentIntervals = 0
    /// The place in the budget for clients, if the remote end is one.
    var place: ClientPlace?
    /// Whether a full channel still drains.
    var stall = StallWatch()
    /// Whether the delegate takes no further frames for now (``holdInput()``).
    var isInputHeld: Bool = false
    /// Whether ``onIncompleteFrame`` knows of the frame that is arriving.
    var hasAnnouncedFrame: Bool = false
    /// The bytes that were under way at the last call of ``pollTransfer()``.
    private var polledByteCount: Int = 0
    /// Whether it is within a flush of the channel.
    private(set) var isFlushing: Bool = false
    /// Is told once of each frame that does not arrive in one piece, with its length. It may hold the input.
    package var onIncompleteFrame: ((FrameHeader, Int) -> Void)?

    init(
        _ side: Side, eventLoop: any EventLoop, delegate: (any RPCConnectionDelegate)?,
        configuration: RPCConfiguration, observer: RPCObserver?
    ) {
        self.side = side
        self.eventLoop = eventLoop
        self.delegate = delegate
        self.configuration = configuration
        sentLengthLimit =
            if case .initiator(let hello, _) = side, hello.role == .client {
                configuration.frameLengthLimit
            } else {
                configuration.nodeFrameLengthLimit
            }
        self.observer = observer
    }

    /// Whether the handshake is done and the connection has not ended.
    public var isOpen: Bool { phase == .open }

    /// The channel, from the handshake until the connection has ended.
    package var channel: (any Channel)? { context?.channel }

    /// The number of bytes that are queued here, for the next flush or until the channel takes more.
    public var queuedByteCount: Int { outbound.byteCount }

    /// Queues a frame until the next flush. A large payload is not copied.
    public func send(
        kind: FrameKind, flags: FrameFlags = [], requestID: UInt64, payload: ByteBuffer
    ) -> SendOutcome {
        eventLoop.assertInEventLoop()
        assert(kind.isMessage, "kind \(kind.rawValue) is reserved for the connection itself")
        let limit = lengthLimit(of: kind)
        guard FrameHeader.byteCount + payload.readableBytes <= limit else { return .tooLarge(limit: limit) }
        if let rejection = rejection(of: kind, byteCount: FrameHeader.overhead + payload.readableBytes) {
            return rejection
        }
        outbound.append(
            FrameHeader(kind: kind, flags: flags, requestID: requestID), payload: payload,
            copyFreeSize: configuration.copyFreePayloadSize)
        if flags.contains(.reply) {
            place?.answered()
        }
        return .queued
    }

    /// Queues a frame whose payload `body` writes directly into the outbound buffer, without a copy.
    ///
    /// The size of the frame is known only afterwards, so the queue may exceed its limit by this one frame. A frame
    /// above 16 MiB is `busy` while another one is queued, and leaves the room in the queue to the smaller ones.
    public func send(
        kind: FrameKind, flags: FrameFlags = [], requestID: UInt64, _ body: (inout ByteBuffer) -> Void
    ) -> SendOutcome {
        eventLoop.assertInEventLoop()
        assert(kind.isMessage, "kind \(kind.rawValue) is reserved for the connection itself")
        if let rejection = rejection(of: kind, byteCount: FrameHeader.overhead) { return rejection }
        let header = FrameHeader(kind: kind, flags: flags, requestID: requestID)
        let limit = lengthLimit(of: kind)
        if let rejection = outbound.append(header, lengthLimit: limit, body) { return rejection }
        if flags.contains(.reply) {
            place?.answered()
        }
        return .queued
    }

    /// Writes everything that is queued, in one go. Does nothing before the connection is open or while the channel is
    /// full; the connection then flushes by itself as soon as it can.
    public func flush() {
        eventLoop.assertInEventLoop()
        guard phase == .open, isWritable, !outbound.isEmpty, let context else { return }
        let written: ByteBuffer = write(to: context)
        isFlushing = true
        context.flush()
        isFlushing = false
        outbound.reuse(consume written)
    }

    /// Closes the connection once queued frames are written, or after the handshake timeout. Nothing more is received.
    public func close() {
        close(awaitsRemote: false)
    }

    /// Closes the connection. With `awaitsRemote`, it discards further input until the remote end has closed too,
    /// because closing a socket with unread input resets it, and the last frames may be lost.
    /// Without `limitsWriting`, the caller has to end a connection whose remote end does not read.
    package func close(awaitsRemote: Bool, limitsWriting: Bool = true) {
        eventLoop.assertInEventLoop()
        guard phase != .closed else { return }
        let wasOpen = phase == .open
        end(.closedHere)
        guard let context else { return }
        if wasOpen {
            write(to: context)
        }
        closeAfterWriting(ByteBuffer(), to: context, awaitsRemote: awaitsRemote, limitsWriting: limitsWriting)
    }

    /// Closes the connection because its listener ends, which waits for that only during its grace.
    func quiesce() {
        guard phase == .open, case .acceptor(let acceptor, _, _) = side, acceptor.hello.isOfApplication else {
            return close()
        }
        close(awaitsRemote: true, limitsWriting: false)
    }

    /// Returns whether a frame is under way, in either direction, and has advanced since the last call. Other frames
    /// wait behind it, so the remote end can be alive and yet not answer.
    package func pollTransfer() -> Bool {
        let byteCount = decoder.pendingByteCount + (isWritable ? 0 : channel?.bufferedByteCount ?? 0)
        return exchange(&polledByteCount, with: byteCount) != byteCount && byteCount > 0
    }

    private func lengthLimit(of kind: FrameKind) -> Int {
        let isBasic: Bool = sentLengthLimit == FrameHeader.nodeLengthLimit && !readsLargeFrames
        return RPCConfiguration.frameLimit(
            of: kind, usual: isBasic ? FrameHeader.basicNodeLengthLimit : sentLengthLimit)
    }

    private func rejection(of kind: FrameKind, byteCount: Int) -> SendOutcome? {
        let limit =
            switch phase {
            case .open: configuration.outboundByteLimit
            case .connecting, .handshaking: configuration.connectingByteLimit
            case .closed: -1
            }
        guard phase != .closed else { return .closed }
        if place != nil, !isWritable {
            place?.waits(outbound.byteCount + byteCount)
            guard place?.hasRoom != false else { return .busy }
        }
        // One large frame must not make those of all other groups fail. That of a restore can exceed the whole queue.
        let extra = kind == .group ? lengthLimit(of: kind) : kind.carriesRestores ? byteCount : 0
        return outbound.byteCount - outbound.largeByteCount + byteCount - extra <= limit ? nil : .busy
    }

    @discardableResult
    func write(to context: ChannelHandlerContext) -> ByteBuffer {
        stall.wrote(outbound.byteCount)
        return outbound.drain { context.write(NIOAny($0), promise: nil) }
    }
}
