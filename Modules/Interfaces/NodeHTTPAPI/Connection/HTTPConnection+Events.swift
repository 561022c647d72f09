import ConnectionAdmission
import NIOCore
import NIOHTTP1
import NodeCore
import NodeGate

// A stream is the last response of its connection. It has chunks nevertheless: without them, some clients hold an event
// back until their buffer is full.
extension HTTPConnection {
    static let keepAliveComment: StaticString = ": keep-alive\n\n"

    /// Subscribes to the node's events, and returns the beginning of the response.
    func beginStream(withStatus: Bool, from source: StatusSource, on eventLoop: any EventLoop) -> Reply {
        var reply: Reply = .eventStream
        if !currentRequest.isHead, !isStopping {
            let connection = NIOLoopBound(self, eventLoop: eventLoop)
            let subscriber = EventFeed.Subscriber(wantsStatus: withStatus) { bytes in
                eventLoop.execute { connection.value.stream(bytes) }
            }
            guard let stream = api.events.subscribe(subscriber, to: source, limits: api.configuration) else {
                return Reply(api.noRoom)
            }
            (subscription, reply.body) = stream
            timer?.cancel()
            arm(after: api.configuration.keepAliveInterval)
        }
        currentRequest.closes = true
        return reply
    }

    /// Sends bytes of the stream, or closes the connection if the client has fallen too far behind.
    func stream(_ bytes: ByteBuffer) {
        guard case .streaming = phase, let context else { return }
        countUnread()
        guard account.unreadByteCount <= api.configuration.streamByteLimit else { return close(.unreadResponse) }
        // While events come, a client that does not read is bounded by their bytes, and not by time.
        stall.restart(at: context.eventLoop.now)
        appendChunk(bytes)
        isUnflushed = true
        flush()
    }

    /// Sends a comment, so that proxies keep a quiet stream open, and a client that has vanished is noticed.
    func keepStreamAlive() {
        arm(after: api.configuration.keepAliveInterval)
        stream(ByteBuffer(staticString: Self.keepAliveComment))
    }
}
