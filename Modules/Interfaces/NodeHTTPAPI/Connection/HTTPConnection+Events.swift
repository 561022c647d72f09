import NIOCore
import NIOHTTP1
import NodeCore

// A stream is the last response of its connection, and ends with it. So it needs neither a length nor chunks.
extension HTTPConnection {
    /// Subscribes to the node's events, and returns the beginning of the response.
    func beginStream(withStatus: Bool, on eventLoop: any EventLoop) -> Reply {
        var reply = Reply(.ok)
        reply.isStream = true
        reply.fields[.contentType] = "text/event-stream"
        reply.fields[.proxyBuffering] = "no"
        if !currentRequest.isHead, !isStopping {
            let connection = NIOLoopBound(self, eventLoop: eventLoop)
            let subscriber = EventFeed.Subscriber(wantsStatus: withStatus) { bytes in
                eventLoop.execute { connection.value.stream(bytes) }
            }
            guard let stream = api.events.subscribe(subscriber, to: api.service, limits: api.configuration) else {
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
        guard case .streaming = phase else { return }
        countUnread()
        guard unread.byteCount <= api.configuration.streamByteLimit else { return close(.unreadResponse) }
        outbound.writeImmutableBuffer(bytes)
        isUnflushed = true
        flush()
    }

    /// Sends a comment, so that proxies keep a quiet stream open, and a client that has vanished is noticed.
    func keepStreamAlive() {
        arm(after: api.configuration.keepAliveInterval)
        stream(ByteBuffer(staticString: ": keep-alive\n\n"))
    }
}
