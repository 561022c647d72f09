import ConnectionAdmission
import NIOCore
import RPCFraming
import StateMachines

// Frames of the connection itself: the handshake, then the keepalive.
extension RPCConnection {
    /// Handles a frame that is not for the delegate: any frame before the connection is open, and
    /// pings and pongs after that.
    func receivedOwn(_ frame: Frame) throws(DecodingFailure) {
        guard phase == .open || frame.header == FrameHeader(kind: frame.kind, requestID: 0) else {
            throw .invalid("handshake header")
        }
        var payload = frame.payload
        switch (phase, frame.kind, side) {
        case (.handshaking, .hello, .acceptor(let acceptor, let counts, let handshake)):
            try answer(Hello(decoding: &payload), acceptor, counts, handshake)
        case (.handshaking, .handshakeReply, .initiator(let hello, let expected)):
            try handle(HandshakeReply(decoding: &payload), to: hello, expected)
        case (.open, .ping, _):
            // If the queue is full, the pong is left out: the queued bytes are as good a sign of life.
            if outbound.byteCount < configuration.outboundByteLimit {
                outbound.append(
                    FrameHeader(kind: .pong, requestID: frame.requestID), payload: ByteBuffer(), copyFreeSize: .max)
            }
        case (.open, .pong, _):
            break
        default:
            throw .invalid("frame kind")
        }
    }

    private func answer(
        _ hello: Hello, _ acceptor: RPCAcceptor, _ counts: ConnectionCounts, _ handshake: ConnectionPlace
    ) {
        guard let context else { return }
        var reply = acceptor.logIn?(hello, context.channel).map { .refused($0) } ?? acceptor.hello.reply(to: hello)
        if case .accepted = reply {
            if let refusal = acceptor.admit(hello) {
                reply = .refused(refusal)
            } else if hello.role == .client, !takePlace(in: counts.clients) {
                reply = .refused(.busy)
            } else if !counts.handshakeBecameConnection(handshake) {
                reply = .refused(.busy)
            }
        }
        var bytes = ByteBuffer()
        bytes.writeFrame(FrameHeader(kind: .handshakeReply, requestID: 0)) { reply.encode(into: &$0) }
        switch reply {
        case .accepted(let version, let features, _):
            open(
                to: RemoteEnd(
                    role: hello.role, nodeID: hello.nodeID, version: version, features: features,
                    address: context.addressOfRemote))
            context.writeAndFlush(NIOAny(bytes), promise: nil)
            delegate = acceptor.makeDelegate(self)
            begin()
        case .refused(let refusal):
            let isNew = counts.rejections.isDue(at: Instant(eventLoop.now))
            observer?(.rejected(hello.role, hello.nodeID, address: context.addressOfRemote, refusal, isNew: isNew))
            end(.refusedHere(refusal))
            closeAfterWriting(bytes, to: context)
        }
    }

    private func handle(_ reply: HandshakeReply, to hello: Hello, _ expected: NodeID?) throws(DecodingFailure) {
        guard let context else { return }
        switch reply {
        case .accepted(let version, let features, let nodeID):
            guard hello.versions.minimum <= version, version <= hello.versions.maximum else {
                throw .invalid("version")
            }
            guard features.isSubset(of: hello.features) else { throw .invalid("features") }
            if let expected, expected != nodeID {
                abort(.wrongNode(nodeID))
                return
            }
            if let refusal = admitAcceptor?(features) { return abort(.refusedHere(refusal)) }
            open(
                to: RemoteEnd(
                    role: .peer, nodeID: nodeID, version: version, features: features,
                    address: context.addressOfRemote))
            begin()
        case .refused(let refusal):
            abort(.refusedByRemote(refusal))
        }
    }

    private func open(to remote: RemoteEnd) {
        self.remote = remote
        phase = .open
        readsLargeFrames = remote.features.contains(.largeFrames)
        receivedLengthLimit =
            remote.role == .client ? configuration.frameLengthLimit : configuration.nodeFrameLengthLimit
        decoder.lengthLimit = RPCConfiguration.highestFrameLimit(usual: receivedLengthLimit)
        scheduleTick()
        observer?(.opened(remote, isInbound: isInbound))
    }

    private func begin() {
        guard phase == .open else { return }
        delegate?.connectionOpened(self)
        // Sends what was queued while connecting.
        flush()
    }

    private func scheduleTick() {
        schedule(after: configuration.keepaliveInterval) { $0.tick() }
    }

    /// Checks the last keepalive interval. A frame only sets a flag, and does not read the clock.
    private func tick() {
        guard phase == .open else { return }
        // Held input hides the remote end's signs of life, but a client still has to take its replies.
        if heardSinceTick || isInputHeld && (isWritable || !isInbound) || drainedSinceTick() {
            silentIntervals = 0
        } else {
            silentIntervals += 1
        }
        heardSinceTick = false
        place?.tick(at: Instant(eventLoop.now))
        guard silentIntervals < configuration.silentIntervalLimit || waitsForEventLoop else {
            abort(.unresponsive)
            return
        }
        // While the input is held, or a long frame arrives, the remote end's pings get no answers.
        let arriving: FrameKind? = decoder.incomplete?.header.kind
        let isLong: Bool = decoder.incomplete?.length ?? 0 > configuration.channelHighWatermark
        let delaysPings = isInputHeld || isLong || arriving == .group || arriving?.carriesRestores == true
        if silentIntervals > 0 || delaysPings, outbound.byteCount < configuration.outboundByteLimit {
            pingID &+= 1
            outbound.append(FrameHeader(kind: .ping, requestID: pingID), payload: ByteBuffer(), copyFreeSize: .max)
            flush()
        }
        scheduleTick()
    }

    /// Returns whether the full channel, because of which reading is paused, has written bytes: a slow reader is alive.
    private func drainedSinceTick() -> Bool {
        guard readsPaused, let context else { return false }
        return stall.observe(buffered: context.channel.bufferedByteCount, at: eventLoop.now)
    }

    /// Whether the socket has a sign of life that the event loop has not seen yet.
    private var waitsForEventLoop: Bool {
        guard let channel = context?.channel else { return false }
        return readsPaused ? channel.socketHasRoom : channel.socketHasInput
    }

    /// Whether this end has paused reading because the remote end does not take its bytes, or for its delegate.
    var readsPaused: Bool {
        phase == .open && (isInputHeld || isInbound && !isWritable)
    }
}

extension ChannelHandlerContext {
    var addressOfRemote: String { remoteAddress.flatMap { Endpoint($0) }?.description ?? "unknown" }
}
