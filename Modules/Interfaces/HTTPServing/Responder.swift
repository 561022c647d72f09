import ConnectionAdmission
import NIOCore
import NIOHTTP1

/// A handler's means to answer the current request of a connection: at once, in parts, after a wait, or with a stream.
///
/// It can be passed to any thread, but must be used on its ``eventLoop``. Once the connection has ended, it does
/// nothing.
package struct Responder: Sendable {
    private let bound: NIOLoopBound<HTTPConnection>

    init(_ connection: HTTPConnection) {
        bound = NIOLoopBound(connection, eventLoop: connection.eventLoop)
    }

    /// The event loop of the connection.
    package var eventLoop: any EventLoop { bound.eventLoop }

    /// Whether the client has read nearly all that was sent.
    package var isWritable: Bool { bound.value.client.isWritable }

    /// Ends the pause after ``BodyRoom/awaited``: reads the body, or responds with the refusal.
    package func continueBody(unless refusal: HTTPReply?) {
        bound.value.continueBody(unless: refusal)
    }

    /// Sends the response or its last part, and continues with the next request.
    ///
    /// If a last part is a failure, it is too late for its status. It is sent, but the last chunk is left out and the
    /// connection ends, which HTTP clients report as an error.
    package func respond(with reply: consuming HTTPReply) {
        bound.value.respond(with: reply)
    }

    /// Sends a part of a long response, and calls `resume` when the client has read nearly all of it. The status and
    /// the fields of the first part are those of the response. To HEAD, they are all of it, and `resume` is not called.
    ///
    /// The parts are chunks, so that the connection can be used again, and so that a client can tell whether the
    /// response is complete. HTTP/1.0 has no chunks: there, the response ends with the connection.
    package func send(_ part: HTTPReply, then resume: @escaping @Sendable () -> Void) {
        let connection: HTTPConnection = bound.value
        guard connection.phase == .serving else { return }
        if !connection.current.hasSentPart {
            var head: HTTPReply = part
            head.isStream = true
            if connection.current.isOld { connection.current.closes = true }
            guard !connection.current.isHead else { return respond(with: head) }
            connection.current.hasSentPart = true
            connection.appendHead(of: &head)
        }
        connection.output.appendChunk(part.body)
        connection.flush()
        if isWritable {
            resume()
        } else {
            connection.current.onWritable = resume
        }
    }

    /// Lets the request wait for its response without a timer or a buffer, because thousands of clients may wait.
    ///
    /// The wait ends early if the server stops or the client closes its side. Returns `false` if that has happened
    /// already; then the handler does not respond.
    package func beginWait() -> Bool {
        let connection: HTTPConnection = bound.value
        connection.current.isWaiting = true
        connection.output.stopReusingBuffer()
        connection.interruptWait()
        return connection.current.isWaiting
    }

    // MARK: - Streams

    /// Whether a stream would go on after its beginning. It does not for HEAD, or while the server stops.
    package var canStream: Bool { !bound.value.current.isHead && !bound.value.isStopping }

    /// Responds with the beginning of a stream, which is the last response of its connection. It has chunks
    /// nevertheless: without them, some clients hold an event back until their buffer is full.
    package func beginStream(with reply: HTTPReply) {
        let connection: HTTPConnection = bound.value
        var reply: HTTPReply = reply
        reply.isStream = true
        connection.current.closes = true
        connection.current.hasStream = canStream
        connection.output.stopReusingBuffer()
        respond(with: reply)
    }

    /// Sends bytes of a stream whose source pauses while the responder is not writable.
    package func stream(_ bytes: ByteBuffer, isLast: Bool = false) {
        let connection: HTTPConnection = bound.value
        guard connection.phase == .streaming else { return }
        connection.output.appendChunk(bytes)
        if isLast { connection.closeAfterAnswers() }
        connection.flush()
    }

    /// Sends bytes of a stream whose source cannot pause, or closes the connection if more than `unreadByteLimit` bytes
    /// are unread. While bytes come, that limit takes the place of the stall timeout.
    package func push(_ bytes: ByteBuffer, unreadByteLimit: Int) {
        let connection: HTTPConnection = bound.value
        guard connection.phase == .streaming else { return }
        connection.client.countUnread()
        guard connection.client.account.unreadByteCount <= unreadByteLimit else {
            return connection.close(.unreadResponse)
        }
        connection.client.stall.restart(at: eventLoop.now)
        stream(bytes)
    }

    /// Sets the time of the next ``ConnectionEvent/heartbeat``. Without this call, a stream gets only one, within the
    /// shortest of the server's timeouts.
    package func scheduleHeartbeat(after delay: Duration) {
        bound.value.checkTime(after: delay)
    }
}
