import Coordinator
import NIOCore
import RPC
import RPCFraming
import StateMachines

/// Appends the responses of an inbound connection. Each method returns whether the caller must flush the connection:
/// `false` if an earlier call has already returned `true`.
final class ResponseWriter {
    var isUnflushed: Bool = false
    private let connection: RPCConnection
    private let observers: NodeObservers

    init(to connection: RPCConnection, observers: NodeObservers) {
        self.connection = connection
        self.observers = observers
    }

    /// Appends the response that `body` writes.
    func reply(kind: FrameKind, flags: FrameFlags, requestID: UInt64, _ body: (inout ByteBuffer) -> Void) -> Bool {
        // One write can wake all feeds of a client, whose pages would overflow the queue and end the connection.
        if kind == .keys, connection.queuedByteCount > ConnectionQueries.queueLimit {
            return fail(kind: kind, requestID: requestID, .busy(retryAfterMilliseconds: 50))
        }
        let outcome = connection.send(kind: kind, flags: flags, requestID: requestID, body)
        if case .tooLarge(let limit) = outcome {
            observers.observe(.message(.responseTooLarge(kind, limit: limit)))
            return fail(kind: kind, requestID: requestID, .tooLarge(limit: limit))
        }
        // If only this response is too large for the queue, the other requests keep their connection.
        if outcome == .busy { return fail(kind: kind, requestID: requestID, .busy(retryAfterMilliseconds: 1000)) }
        return isFirstUnflushed(after: outcome)
    }

    func fail(kind: FrameKind, requestID: UInt64, _ failure: RequestFailure) -> Bool {
        let outcome = connection.send(kind: kind, flags: [.reply, .failure], requestID: requestID) {
            failure.encode(into: &$0)
        }
        return isFirstUnflushed(after: outcome)
    }

    private func isFirstUnflushed(after outcome: SendOutcome) -> Bool {
        guard outcome == .queued else {
            // The remote end sends requests, but does not read the responses.
            observers.observe(.message(.responsesUnread(outcome)))
            connection.close()
            return false
        }
        return !exchange(&isUnflushed, with: true)
    }
}
