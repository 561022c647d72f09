/// Why a call got no reply.
public enum RPCFailure: Error, Equatable, Sendable {
    /// The deadline passed. Whether the remote end acted on the call is unknown.
    case deadlineExceeded
    /// The calling task was cancelled. Whether the remote end acted on the call is unknown.
    case cancelled
    /// Too many calls are in flight, or too many bytes are queued. Nothing was sent.
    case busy
    /// The request is over the length limit of a frame. Nothing was sent.
    case tooLarge(limit: Int)
    /// The connection ended before the reply arrived, for this reason. Whether the remote end
    /// acted on the call is unknown.
    case connectionLost(ConnectionCloseReason)
    /// The connection had already ended, or was never opened, for this reason. Nothing was sent, or the remote end has
    /// said that it closes without reading the call.
    case notConnected(ConnectionCloseReason)
}

extension RPCFailure {
    /// Whether the call was certainly not sent or not read, so that the remote end did not act on it.
    public var isNotSent: Bool {
        switch self {
        case .busy, .tooLarge, .notConnected: true
        case .deadlineExceeded, .cancelled, .connectionLost: false
        }
    }
}

extension RPCFailure: CustomStringConvertible {
    /// A message for a log or a user.
    public var description: String {
        switch self {
        case .deadlineExceeded: "no response before the deadline"
        case .cancelled: "the call was cancelled"
        case .busy: "too many calls are in flight on this connection"
        case .tooLarge(let limit): "the request is over the frame limit of \(limit) bytes"
        case .connectionLost(let reason): "the connection was lost before the response: \(reason)"
        case .notConnected(let reason): "not connected: \(reason)"
        }
    }
}
