import HTTPServing
import NIOHTTP1
import StateMachines

extension ByteBuffer {
    /// A comment, with which proxies keep a quiet stream open, and a client that has vanished is noticed.
    static var keepAliveComment: ByteBuffer { ByteBuffer(staticString: ": keep-alive\n\n") }

    /// Writes a server-sent event (HTML standard, section 9.2). `data` writes one line of JSON.
    ///
    /// An ID never comes without data, because Firefox and other clients forget such an ID.
    mutating func writeEvent(_ name: String, id: String? = nil, data: (inout ByteBuffer) -> Void) {
        writeString("event: \(name)\ndata: ")
        data(&self)
        if let id { writeString("\nid: \(id)") }
        writeStaticString("\n\n")
    }
}

extension Reply {
    /// The head of a stream of server-sent events.
    static var eventStream: Reply {
        var reply: Reply = Reply(.ok)
        reply.fields[.contentType] = MediaType.events
        reply.fields[.proxyBuffering] = "no"
        return reply
    }

    /// Returns the response for a client that resumes a stream after the event with this ID, if there is one.
    ///
    /// An `EventSource` gives up at any status but 200. So a failure that may pass becomes a stream that has only its
    /// problem, after which the client tries again. The event repeats the ID, which a new stream would reset.
    func resumable(after id: String?) -> Reply {
        guard let id, status == .serviceUnavailable || status == .gatewayTimeout else { return self }
        var reply: Reply = Reply(.ok)
        reply.fields[.contentType] = MediaType.events
        reply.body.writeString("retry: \(fields[.retryAfter] ?? "1")000\n")
        reply.body.writeEvent("problem", id: id) {
            $0.writeBytes(body.readableBytesView.prefix { $0 != UInt8(ascii: "\n") })
        }
        return reply
    }
}
