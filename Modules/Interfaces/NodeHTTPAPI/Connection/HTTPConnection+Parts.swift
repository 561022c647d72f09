import AsyncNodeService
import NIOCore
import NIOHTTP1

/// Sends a part of a long response, and returns when the client has read nearly all of it. The status and the fields of
/// the first part are those of the response. Throws if the task is cancelled, because the rest is not needed.
typealias PartSender = @Sendable (Reply) async throws -> Void

// A long response is sent in parts while the connection is still serving its request. The parts are chunks, so that the
// connection can be used again, and so that a client can tell whether the response is complete. HTTP/1.0 has no chunks:
// there, the response ends with the connection.
extension HTTPConnection {
    /// Returns the function with which the task of the current request sends all parts but the last.
    func partSender(on eventLoop: any EventLoop) -> PartSender {
        let connection = NIOLoopBound(self, eventLoop: eventLoop)
        return { part in
            try await withCallback { (done: @escaping @Sendable (()) -> Void) in
                eventLoop.execute { connection.value.send(part) { done(()) } }
            }
        }
    }

    /// Appends the last part of a response.
    ///
    /// If that is a failure, it is too late for its status. It is sent as a part, but the last chunk is left out and
    /// the connection ends, which HTTP clients report as an error.
    func finishParts(with part: Reply) {
        appendChunk(part.body)
        if part.status != .ok {
            currentRequest.closes = true
        } else {
            appendLastChunk()
        }
        finishAnswer(with: part.status)
    }

    private func send(_ part: Reply, then resume: @escaping @Sendable () -> Void) {
        // If the connection has ended, it has cancelled the task.
        guard case .serving = phase, let context else { return }
        if !currentRequest.hasSentPart {
            var head = part
            head.isStream = true
            if currentRequest.isOld { currentRequest.closes = true }
            guard !currentRequest.isHead else {
                task?.cancel()
                return respond(with: head)
            }
            currentRequest.hasSentPart = true
            appendHead(of: head)
        }
        appendChunk(part.body)
        isUnflushed = true
        flush()
        if context.channel.isWritable {
            resume()
        } else {
            currentRequest.onWritable = resume
        }
    }

    /// Appends what tells the client that the response is complete.
    func appendLastChunk() {
        if !currentRequest.isOld { outbound.writeStaticString("0\r\n\r\n") }
    }

    /// Appends bytes of a response whose length is not known.
    func appendChunk(_ bytes: ByteBuffer) {
        // An empty chunk would be the last one.
        guard bytes.readableBytes > 0 else { return }
        guard !currentRequest.isOld else { return append(bytes) }
        outbound.writeString(String(bytes.readableBytes, radix: 16))
        outbound.writeStaticString("\r\n")
        append(bytes)
        outbound.writeStaticString("\r\n")
    }
}
