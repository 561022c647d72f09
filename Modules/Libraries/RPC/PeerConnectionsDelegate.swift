import RPCFraming
import StateMachines

/// Receives the events of one event loop's connections to other nodes. Called on that loop only, and never from within
/// a call to ``PeerConnections``.
public protocol PeerConnectionsDelegate: AnyObject {
    /// Handles a frame from a peer, usually the reply to a request of this node.
    func peers(_ peers: PeerConnections, received frame: Frame, from peer: NodeID)
    /// Handles the end of a read from a peer. All its frames were delivered, so this is the place to flush.
    func peersReadComplete(_ peers: PeerConnections, from peer: NodeID)
    /// Handles a newly opened connection to a peer.
    func peers(_ peers: PeerConnections, reached peer: NodeID)
    /// Handles a connection to a peer that was lost or could not be opened. Its queued frames are dropped, and replies
    /// to earlier requests will not arrive; whether the peer acted on those requests is unknown.
    func peers(_ peers: PeerConnections, lost peer: NodeID, reason: ConnectionCloseReason)
    /// Handles a change of back-pressure: whether bytes for a peer are written at once or queued.
    func peers(_ peers: PeerConnections, writabilityOf peer: NodeID, changedTo isWritable: Bool)
}

extension PeerConnectionsDelegate {
    /// Does nothing.
    public func peersReadComplete(_ peers: PeerConnections, from peer: NodeID) {}
    /// Does nothing.
    public func peers(_ peers: PeerConnections, reached peer: NodeID) {}
    /// Does nothing.
    public func peers(_ peers: PeerConnections, writabilityOf peer: NodeID, changedTo isWritable: Bool) {}
}

/// The result of sending a frame to a peer.
public enum PeerSendOutcome: Equatable, Sendable {
    /// The frame will be sent with the next flush, or once the connection is open.
    case queued
    /// The queue for this peer is full.
    case busy
    /// The frame is over the length limit, so a retry would fail too.
    case tooLarge(limit: Int)
    /// The peer was lost for this reason. ``PeerConnections`` reconnects by itself; nothing is queued until then.
    case unreachable(ConnectionCloseReason)
    /// No address is known for this peer.
    case unknownPeer
}
