import RPCFraming
import StateMachines

/// Why a connection ended, or was never opened.
public enum ConnectionCloseReason: Error, Equatable, Sendable {
    /// This end closed it.
    case closedHere
    /// The remote end closed it, or its process ended.
    case closedByRemote
    /// An operating system error as a message for users: connection refused, no route to the host, reset…
    case transport(String)
    /// The handshake of TLS has failed, for this reason.
    case tlsFailed(String)
    /// No TCP connection within the connect timeout.
    case connectTimeout
    /// No handshake within the handshake timeout.
    case handshakeTimeout
    /// The remote end rejected the connection.
    case refusedByRemote(HandshakeRefusal)
    /// This end rejected the connection.
    case refusedHere(HandshakeRefusal)
    /// A different node answered: the address was reused.
    case wrongNode(NodeID)
    /// The remote end speaks HTTP, so one of the two ends uses the wrong port.
    case speaksHTTP
    /// The remote end sent bytes that are not a valid frame.
    case malformed(DecodingFailure)
    /// No sign of life within the keepalive limit: a half-open connection, a stopped process or a network partition.
    case unresponsive

    /// The remote end speaks the Redis protocol, so this end uses the wrong port.
    package static let speaksRedis = Self.transport(
        "the remote end speaks the Redis protocol; RPC uses a node's base port, and Redis a port of its own")
}

extension ConnectionCloseReason: CustomStringConvertible {
    /// A message for a log or a user.
    public var description: String {
        switch self {
        case .closedHere: "closed by this end"
        case .closedByRemote: "closed by the remote end"
        case .transport(let text): text
        case .tlsFailed(let reason): "TLS has failed: \(reason)"
        case .connectTimeout: "timed out while connecting"
        case .handshakeTimeout: "timed out during the handshake"
        case .refusedByRemote(let refusal): "rejected by the remote end: \(refusal)"
        case .refusedHere(let refusal): "rejected by this end: \(refusal)"
        case .wrongNode(let id): "a different node, \(id), answered at this address"
        case .speaksHTTP: "the remote end speaks HTTP; RPC uses a node's base port, and HTTP a port of its own"
        case .malformed(let failure): "the remote end sent an invalid frame: \(failure)"
        case .unresponsive: "no sign of life within the keepalive limit"
        }
    }
}
