import RPCFraming
import StateMachines

/// Receives the events of a connection, on its event loop.
///
/// A connection holds its delegate until the last call, ``connectionClosed(_:reason:)``. The delegate is never called
/// from within its own call to the connection, so it need not be reentrant.
public protocol RPCConnectionDelegate: AnyObject {
    /// Handles the end of the handshake: the connection is open. Not called if the connection fails before that.
    func connectionOpened(_ connection: RPCConnection)

    /// Handles a message. The payload of the frame is a slice of the receive buffer.
    func connection(_ connection: RPCConnection, received frame: Frame)

    /// Handles the end of a read: all its frames were delivered. This is the place to flush other connections that were
    /// written to; this one is flushed automatically.
    func connectionReadComplete(_ connection: RPCConnection)

    /// Handles a change of back-pressure: whether the channel takes bytes. If not, the connection
    /// queues them, up to its limit.
    func connection(_ connection: RPCConnection, writabilityChanged isWritable: Bool)

    /// Handles the end of the connection. Called exactly once for every connection, even if it was never open.
    func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason)
}

extension RPCConnectionDelegate {
    /// Does nothing.
    public func connectionOpened(_ connection: RPCConnection) {}
    /// Does nothing.
    public func connectionReadComplete(_ connection: RPCConnection) {}
    /// Does nothing.
    public func connection(_ connection: RPCConnection, writabilityChanged isWritable: Bool) {}
}

/// The remote end of an open connection, as it introduced itself in the handshake.
public struct RemoteEnd: Hashable, Sendable {
    /// Whether it is a peer or a client.
    public let role: ConnectionRole
    /// Its node ID; zero for a client.
    public let nodeID: NodeID
    /// The protocol version in use.
    public let version: UInt16
    /// The features that both ends support.
    public let features: ProtocolFeatures
    /// The remote address of the socket, for logs.
    public let address: String
}

extension RemoteEnd: CustomStringConvertible {
    /// `peer 0f… at 10.0.0.7:7400`.
    public var description: String { "\(role) \(nodeID) at \(address)" }
}

/// The result of sending a frame.
@frozen
public enum SendOutcome: Hashable, Sendable {
    /// The frame will be sent with the next flush, unless the connection ends before that.
    case queued
    /// The queue is full.
    case busy
    /// The frame is over the length limit, so a retry would fail too.
    case tooLarge(limit: Int)
    /// The connection has ended.
    case closed
}
