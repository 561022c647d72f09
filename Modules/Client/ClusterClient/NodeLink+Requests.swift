import RPC
import RPCFraming
import StateMachines

extension NodeLink {
    /// Sends a request to this node, and returns the response. Fails as `unreachable` if there is no connection within
    /// `connectLimit`.
    func send(_ question: Question, connectLimit: Duration) async throws(ClientFailure) -> Frame {
        var isFirst = true
        while true {
            let opened: OpenConnection
            switch await connection(within: min(connectLimit, question.timeLeft)) {
            case .success(let connection): opened = connection
            case .failure(.cancelled): throw .cancelled(isSent: false)
            case .failure(.closed): throw unreachable(.closedHere)
            case .failure(.notConnected(let reason)): throw unreachable(reason)
            }
            // If the connection was open before, the node may only have restarted.
            let mayReconnect = opened.isReused && isFirst
            isFirst = false
            switch try await call(question, over: opened) {
            case .success(let frame): return frame
            case .failure(.notConnected(let reason)):
                discard(opened.connection)
                guard mayReconnect else { throw unreachable(reason) }
            case .failure(.connectionLost(let reason)):
                discard(opened.connection)
                // A feed moves on from a node that hangs, rather than wait for another handshake.
                let isHanging: Bool = question.isLongPoll && reason == .unresponsive
                guard mayReconnect, question.repetition == .harmless, !isHanging else {
                    throw .noAnswer(from: endpoint, .connectionLost(reason))
                }
            case .failure(.deadlineExceeded): throw .noAnswer(from: endpoint, .deadlineExceeded)
            case .failure(.busy): throw .busy
            case .failure(.tooLarge(let limit)): throw .tooLarge(limit: limit)
            case .failure(.cancelled): throw .cancelled(isSent: true)
            }
        }
    }

    /// Waits until the connection has room for the request, and sends it. Throws if that wait fails.
    private func call(
        _ question: Question, over opened: OpenConnection
    ) async throws(ClientFailure) -> Result<Frame, RPCFailure> {
        func encoded() -> ByteBuffer {
            var payload = ByteBuffer()
            question.encode(AttemptTerms(timeLeft: question.timeLeft, features: opened.features), &payload)
            question.trace?.encodeField(into: &payload)
            return payload
        }
        var payload = encoded()
        let byteCount = FrameHeader.byteCount + payload.readableBytes
        if !turnstile.enterIfFree(byteCount: byteCount) {
            // Thousands of requests may be queued, so the bytes are freed, and encoded again with the remaining time
            // when it is this request's turn.
            payload = ByteBuffer()
            do throws(Turnstile.Refusal) {
                try await turnstile.enter(byteCount: byteCount, within: question.timeLeft)
            } catch {
                throw error == .busy ? ClientFailure.busy : .cancelled(isSent: false)
            }
            payload = encoded()
        }
        defer { turnstile.leave(byteCount: byteCount) }
        do throws(RPCFailure) {
            let timeout = question.timeLeft + configuration.answerGrace
            return .success(try await opened.connection.call(question.kind, payload: payload, timeout: timeout))
        } catch {
            return .failure(error)
        }
    }

    private func unreachable(_ reason: ConnectionCloseReason?) -> ClientFailure {
        .unreachable([UnreachableNode(endpoint: endpoint, reason: reason)])
    }
}
