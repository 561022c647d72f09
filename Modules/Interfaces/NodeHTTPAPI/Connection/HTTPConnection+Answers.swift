import ConnectionAdmission
import NIOCore
import NIOHTTP1
import NodeCore
import RequestTracing
import StateMachines
import WireFormat

extension HTTPConnection {
    /// Bodies of at least this size are written without a copy.
    private static let copyFreeByteCount = 16 << 10
    /// A buffer that has grown beyond this size is not reused for the next responses.
    private static let keptByteCount = 8 << 10

    /// Appends a response to what the next flush writes. Then waits for the next request, or ends the connection.
    func answer(_ reply: Reply) {
        guard context != nil else { return }
        var reply = reply
        if let id = currentRequest.lastEventID { reply = reply.resumable(after: id) }
        appendHead(of: reply)
        if !currentRequest.isHead, reply.isStream {
            appendChunk(reply.body)
            if !hasStream { appendLastChunk() }
        } else if !currentRequest.isHead, reply.status.mayHaveBody {
            append(reply.body)
        }
        finishAnswer(with: reply.status)
    }

    /// Whether events follow the beginning of the response.
    private var hasStream: Bool { subscription != nil || changeStream != nil }

    /// Appends the head of a response, with the fields that depend on the request and the connection.
    func appendHead(of reply: Reply) {
        var reply = reply
        if currentRequest.closes || isStopping {
            reply.fields[.connection] = "close"
        } else if currentRequest.isOld {
            reply.fields[.connection] = "keep-alive"
        }
        if reply.isStream, !currentRequest.isOld {
            reply.fields[.transferEncoding] = "chunked"
        }
        if let origin = currentRequest.origin {
            reply.allow(origin)
        }
        if let span = currentRequest.span {
            reply.fields[.traceID] = span.carrier.traceParent?.traceID
        }
        reply.fields[.date] = date.text(at: api.configuration.wallClock())
        reply.writeHead(into: &outbound)
    }

    /// Appends bytes of a body.
    func append(_ body: ByteBuffer) {
        if body.readableBytes < Self.copyFreeByteCount {
            outbound.writeImmutableBuffer(body)
        } else if let context {
            write(outbound, to: context)
            write(body, to: context)
            outbound = ByteBuffer()
        }
    }

    private func write(_ bytes: ByteBuffer, to context: ChannelHandlerContext) {
        stall.wrote(bytes.readableBytes)
        context.write(wrapOutboundOut(bytes), promise: nil)
    }

    /// Ends a request whose response has been appended, and reports its status.
    func finishAnswer(with status: HTTPResponseStatus) {
        // Released now rather than when the response is read: a slow client must not use up the budget for bodies.
        api.bodies.giveBack(currentRequest.heldBytes)
        currentRequest.heldBytes = 0
        endSpan(with: status.number)
        api.observer?(.answered(status: status.number))
        isUnflushed = true
        if hasStream {
            enter(.streaming)
        } else if currentRequest.closes || isStopping {
            closeAfterAnswers()
        } else {
            enter(.between)
        }
    }

    /// Writes everything that is pending.
    func flush() {
        guard isUnflushed, let context else { return }
        isUnflushed = false
        // Swapped out, because the channel may become writable during the flush, and the next
        // response is appended then.
        var bytes = ByteBuffer()
        swap(&bytes, &outbound)
        if bytes.readableBytes > 0 {
            write(bytes, to: context)
        }
        if case .lingering = phase {
            let written = context.eventLoop.makePromise(of: Void.self)
            written.futureResult.assumeIsolated().whenComplete { _ in self.endOutput() }
            context.write(wrapOutboundOut(ByteBuffer()), promise: written)
        }
        context.flush()
        if outbound.capacity == 0, bytes.capacity <= Self.keptByteCount, changeStream == nil, !currentRequest.isWaiting
        {
            // Reuse the memory, if the channel has released it.
            bytes.clear()
            outbound = bytes
        }
        countUnread()
        settle()
    }

    /// Marks the connection as idle if nothing is left to do on it.
    func settle() {
        guard case .between = phase, currentRequest.isWhole, backlog.isEmpty, !isUnflushed, !stall.isBehind else {
            return
        }
        account.becomeIdle(at: Instant(since))
    }

    // MARK: - The end

    /// Ends the connection once all responses are written.
    ///
    /// Closing a connection with unread input resets it, and the client would see the reset instead of the response.
    /// Input is therefore read and discarded for a while, until the client closes too (RFC 9112, section 9.6).
    func closeAfterAnswers() {
        if case .streaming = phase { appendLastChunk() }
        endQuery()
        enter(.lingering(bytesLeft: api.configuration.lingerByteLimit, outputIsClosed: false))
        isUnflushed = true
    }

    private func endOutput() {
        guard let context, case .lingering(let bytesLeft, outputIsClosed: false) = phase else { return }
        phase = .lingering(bytesLeft: bytesLeft, outputIsClosed: true)
        // A stopping node does not wait for clients that keep idle connections.
        closeReason = closeReason ?? (isStopping ? .stopped : .finished)
        if inputIsClosed || isStopping {
            context.close(promise: nil)
        } else {
            context.close(mode: .output, promise: nil)
        }
    }

    func closeIfDone() {
        if case .lingering(_, outputIsClosed: true) = phase {
            close(.finished)
        }
    }
}

/// The text of the `Date` field, computed once a second.
struct DateText {
    private var second: UInt64 = .max
    private var text = ""

    mutating func text(at wall: UInt64) -> String {
        if wall / 1000 != second {
            second = wall / 1000
            text = Timestamp(milliseconds: wall).httpDate
        }
        return text
    }
}
