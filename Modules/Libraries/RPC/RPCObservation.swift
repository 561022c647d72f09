import RPCFraming
import StateMachines

/// What listeners and connections report, for logs and metrics. There is none for a single frame.
public enum RPCObservation: Equatable, Sendable {
    /// A listener accepts connections at this endpoint.
    case listening(Endpoint)
    /// An incoming connection was closed during its handshake, because there were too many newer ones. `isNew` is
    /// `true` once a minute.
    case displaced(isNew: Bool)
    /// An incoming connection was rejected during its handshake. `isNew` is `true` once a minute.
    case rejected(ConnectionRole, NodeID, address: String, HandshakeRefusal, isNew: Bool)
    /// A connection is open. `isInbound` tells whether the remote end opened it.
    case opened(RemoteEnd, isInbound: Bool)
    /// A connection has ended. The remote end is `nil` if the connection was never open. The address is that of the
    /// socket, if there was one.
    case closed(RemoteEnd?, address: String?, isInbound: Bool, ConnectionCloseReason)
    /// ``PeerConnections`` has reached a peer.
    case reached(Peer)
    /// ``PeerConnections`` has lost a peer or could not connect to it, and tries again after `retry`. `isNew` is
    /// `false` for the failed attempts that follow a loss.
    case lost(Peer, ConnectionCloseReason, retry: Duration, isNew: Bool)

    /// A node to which ``PeerConnections`` keeps a connection.
    public struct Peer: Equatable, Sendable {
        /// The node's ID.
        public var id: NodeID
        /// The node's name, if it is known.
        public var name: String?
        /// The endpoint of the attempt.
        public var endpoint: Endpoint
    }
}

/// Receives observations, on the event loop that makes them, so it must return quickly.
public typealias RPCObserver = @Sendable (RPCObservation) -> Void
