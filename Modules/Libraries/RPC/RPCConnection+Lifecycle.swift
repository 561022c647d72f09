import ConnectionAdmission
import NIOCore
import RPCFraming
import StateMachines

// Events of the channel. The delegate is never called from within its own call to the connection, so events that the
// channel may raise during a write are delivered in a later turn of the loop.
extension RPCConnection {
    func channelActive(_ context: ChannelHandlerContext) {
        self.context = context
        guard phase != .closed else {
            context.close(promise: nil)
            return
        }
        isWritable = context.channel.isWritable
        phase = .handshaking
        schedule(after: configuration.handshakeTimeout) { $0.abort(.handshakeTimeout) }
        if case .initiator(let hello, _) = side {
            var bytes = ByteBuffer()
            bytes.writeFrame(FrameHeader(kind: .hello, requestID: 0)) {
                hello.adding(furtherFeatures).encode(into: &$0)
            }
            context.writeAndFlush(NIOAny(bytes), promise: nil)
        }
    }

    func received(_ bytes: ByteBuffer) {
        heardSinceTick = true
        guard phase != .closed else { return }
        guard phase != .handshaking || !meetsOtherProtocol(in: bytes) else { return }
        decoder.append(bytes)
        deliverFrames()
    }

    /// Delivers no further frames, and stops reading, until ``releaseInput()``.
    package func holdInput() {
        isInputHeld = true
    }

    /// Goes on with the input that was held, in a later turn of the event loop.
    package func releaseInput() {
        guard isInputHeld else { return }
        isInputHeld = false
        eventLoop.assumeIsolated().execute {
            self.deliverFrames()
            self.readComplete()
            if !self.readsPaused { self.context?.read() }
        }
    }

    /// Discards the frame that ``onIncompleteFrame`` was told of. It still counts as a request that needs a reply.
    package func skipIncompleteFrame() {
        decoder.skipIncomplete()
        hasAnnouncedFrame = false
        _ = place?.asked()
    }

    private func deliverFrames() {
        do throws(DecodingFailure) {
            while phase != .closed, !isInputHeld {
                guard let frame = try decoder.next() else {
                    guard !hasAnnouncedFrame, let (header, length) = decoder.incomplete else { return }
                    try check(length: length, of: header.kind)
                    hasAnnouncedFrame = true
                    onIncompleteFrame?(header, length)
                    continue
                }
                try check(length: FrameHeader.byteCount + frame.payload.readableBytes, of: frame.kind)
                hasAnnouncedFrame = false
                if phase == .open, frame.kind.isMessage {
                    guard frame.flags.contains(.reply) || place?.asked() != false else {
                        abort(.closedHere)
                        return
                    }
                    delegate?.connection(self, received: frame)
                } else {
                    try receivedOwn(frame)
                }
            }
        } catch {
            abort(.malformed(error))
        }
    }

    /// Throws if a frame has a length that the decoder allows only for the sake of other kinds.
    private func check(length: Int, of kind: FrameKind) throws(DecodingFailure) {
        guard length > receivedLengthLimit else { return }
        // Only a server that is told of incomplete frames can check the sender's right before it has read one.
        let isUnchecked: Bool = kind.carriesRestores && isInbound && onIncompleteFrame == nil
        let limit: Int =
            isUnchecked ? receivedLengthLimit : RPCConfiguration.frameLimit(of: kind, usual: receivedLengthLimit)
        if length > limit { throw .tooLarge("frame length", limit: limit) }
    }

    /// Closes the connection and returns `true` if its first bytes are HTTP or an error of Redis, because one end uses
    /// the wrong port. They cannot be a frame: as its length, this text would be far over the limit.
    private func meetsOtherProtocol(in bytes: ByteBuffer) -> Bool {
        guard let context, let start = bytes.getString(at: bytes.readerIndex, length: 4) else { return false }
        switch side {
        case .initiator:
            guard start == "HTTP" || start == "-ERR" else { return false }
            abort(start == "HTTP" ? .speaksHTTP : .speaksRedis)
        case .acceptor:
            guard ["GET ", "PUT ", "POST", "DELE", "HEAD", "OPTI"].contains(start) else { return false }
            end(.speaksHTTP)
            let text =
                "This is the base port of a Toystore node, for RPC. HTTP has a port of its own, usually the next one.\n"
            closeAfterWriting(
                ByteBuffer(
                    string: "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\n"
                        + "Content-Length: \(text.utf8.count)\r\nConnection: close\r\n\r\n\(text)"),
                to: context)
        }
        return true
    }

    func readComplete() {
        guard phase == .open else { return }
        delegate?.connectionReadComplete(self)
        flush()
    }

    func channelWritabilityChanged(to isWritable: Bool) {
        guard self.isWritable != isWritable else { return }
        self.isWritable = isWritable
        place?.channelHolds(isWritable ? 0 : context?.channel.bufferedByteCount ?? 0)
        eventLoop.assumeIsolated().execute {
            // A channel that was full only for a moment is not reported.
            guard self.phase == .open, self.isWritable == isWritable else { return }
            self.flush()
            self.delegate?.connection(self, writabilityChanged: isWritable)
        }
    }

    /// Handles a channel that has closed, or that could not be opened.
    func channelClosed(_ reason: ConnectionCloseReason) {
        context = nil
        end(reason)
        eventLoop.assumeIsolated().execute {
            // Cleared first: this breaks the reference cycle, and ensures that there is only one call.
            guard let delegate = self.delegate, let reason = self.closeReason else { return }
            self.delegate = nil
            delegate.connectionClosed(self, reason: reason)
        }
    }

    /// Closes the connection at once. Queued bytes are lost.
    func abort(_ reason: ConnectionCloseReason) {
        guard phase != .closed else { return }
        end(reason)
        context?.close(promise: nil)
    }

    /// Marks the connection as closed: nothing more is sent or received. The first reason is kept.
    func end(_ reason: ConnectionCloseReason) {
        guard phase != .closed else { return }
        if case .acceptor(_, let counts, let handshake) = side {
            if phase == .open {
                counts.connectionClosed()
            } else {
                counts.handshakeEnded(handshake)
            }
        }
        phase = .closed
        place?.leave()
        place = nil
        onIncompleteFrame = nil
        closeReason = reason
        timer?.cancel()
        timer = nil
        observer?(
            .closed(
                remote, address: remote?.address ?? context?.addressOfRemote, isInbound: isInbound, reason))
    }

    /// Closes the channel once these last bytes, and all before them, are written, or after the handshake timeout.
    func closeAfterWriting(
        _ bytes: ByteBuffer, to context: ChannelHandlerContext, awaitsRemote: Bool = false, limitsWriting: Bool = true
    ) {
        let written = eventLoop.makePromise(of: Void.self)
        written.futureResult.assumeIsolated().whenComplete { _ in
            guard !awaitsRemote else {
                if !limitsWriting { self.closeAfterTimeout() }
                self.context?.close(mode: .output, promise: nil)
                self.context?.read()
                return
            }
            self.timer?.cancel()
            self.timer = nil
            self.context?.close(promise: nil)
        }
        if limitsWriting { closeAfterTimeout() }
        context.writeAndFlush(NIOAny(bytes), promise: written)
    }

    private func closeAfterTimeout() {
        schedule(after: configuration.handshakeTimeout) { $0.context?.close(promise: nil) }
    }

    func schedule(after delay: Duration, _ act: @escaping (RPCConnection) -> Void) {
        timer?.cancel()
        timer = eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(delay)) { [weak self] in
            guard let self else { return }
            act(self)
        }
    }

    /// Whether the remote end opened the connection.
    var isInbound: Bool {
        if case .acceptor = side { true } else { false }
    }
}
