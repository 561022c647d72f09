import NIOCore
import RPCFraming
import StateMachines

/// The connections of one event loop to the other nodes: one for each node, opened on first use and kept open.
///
/// | state of a peer | until | a send is |
/// |---|---|---|
/// | idle | the first send → connecting | queued |
/// | connecting | the handshake succeeds → open; it fails → waiting | queued, up to a limit |
/// | open | the connection ends → waiting | queued, up to a limit |
/// | waiting | the backoff is over, ``retry(_:)``, or a new address → connecting | rejected with the reason |
///
/// Requests go out on these connections, and their replies come back. The requests of a peer arrive on the connection
/// that it opened itself. Use it on its event loop only. All randomness comes from the seed.
public final class PeerConnections {
    /// The event loop of all connections.
    public let eventLoop: any EventLoop

    let dialer: PeerDialer
    var generator: SeededGenerator
    /// The delegate, held strongly until ``close()``: loading a weak reference for every frame would be slower.
    private(set) var delegate: (any PeerConnectionsDelegate)?

    private var links: [NodeID: PeerLink] = [:]
    /// Links with frames that wait for ``flush()``, in the order of their first frame.
    private var unflushed: [PeerLink] = []
    private var isClosed = false

    /// Creates the set without opening a connection. The delegate is held until ``close()``.
    public init(
        with dialer: PeerDialer, on eventLoop: any EventLoop, delegate: any PeerConnectionsDelegate, seed: UInt64
    ) {
        self.dialer = dialer
        self.eventLoop = eventLoop
        self.delegate = delegate
        generator = SeededGenerator(seed: seed)
    }

    /// Sets the endpoints at which a peer may be reached, the likeliest first; at least one.
    ///
    /// They are tried in turn until the peer answers at one of them. New endpoints apply from the next attempt on,
    /// which comes at once if the peer is lost. An open connection stays open, because its handshake has proved the
    /// peer's identity. Observers get `name` in addition to the peer's ID.
    public func setEndpoints(_ endpoints: [Endpoint], of peer: NodeID, named name: String? = nil) {
        eventLoop.assertInEventLoop()
        guard !isClosed, !endpoints.isEmpty else { return }
        let link = links[peer] ?? PeerLink(peer, at: endpoints, of: self)
        links[peer] = link
        link.name = name
        link.move(to: endpoints)
    }

    /// Closes the connection to a peer and forgets the peer. The delegate gets no further events about it.
    public func remove(_ peer: NodeID) {
        eventLoop.assertInEventLoop()
        links.removeValue(forKey: peer)?.close()
    }

    /// Reconnects to a lost peer at once, for example after gossip has received a message from it.
    public func retry(_ peer: NodeID) {
        eventLoop.assertInEventLoop()
        links[peer]?.retry()
    }

    /// Returns whether the connection to a peer is open.
    public func isReached(_ peer: NodeID) -> Bool {
        eventLoop.assertInEventLoop()
        return links[peer]?.isOpen ?? false
    }

    /// Returns the bytes that wait in the connection to a peer.
    package func queuedByteCount(for peer: NodeID) -> Int {
        eventLoop.assertInEventLoop()
        return links[peer]?.queuedByteCount ?? 0
    }

    /// Returns the peers for which `RPCConnection.pollTransfer()` holds, in any order.
    package func pollTransfers() -> [NodeID] {
        eventLoop.assertInEventLoop()
        return links.compactMap { $0.value.pollTransfer() ? $0.key : nil }
    }

    /// Queues a frame for a peer until the next ``flush()``, and opens the connection if there is none.
    public func send(
        to peer: NodeID, kind: FrameKind, flags: FrameFlags = [], requestID: UInt64, payload: ByteBuffer
    ) -> PeerSendOutcome {
        send(to: peer) { $0.send(kind: kind, flags: flags, requestID: requestID, payload: payload) }
    }

    /// Queues a frame whose payload `body` writes in place, without a copy.
    public func send(
        to peer: NodeID, kind: FrameKind, flags: FrameFlags = [], requestID: UInt64,
        _ body: (inout ByteBuffer) -> Void
    ) -> PeerSendOutcome {
        send(to: peer) { $0.send(kind: kind, flags: flags, requestID: requestID, body) }
    }

    /// Writes the queued frames, in one go for each peer. Call it once after each batch of work.
    public func flush() {
        eventLoop.assertInEventLoop()
        // Flushing does not call the delegate, so the list cannot change during the loop.
        for link in unflushed {
            link.flush()
        }
        unflushed.removeAll(keepingCapacity: true)
    }

    /// Closes every connection once its queued frames are written. From now on nothing is queued, and the
    /// delegate gets no events.
    public func close() {
        eventLoop.assertInEventLoop()
        isClosed = true
        // The order is arbitrary, and affects only the order in which sockets are closed.
        for (_, link) in links {
            link.close()
        }
        links = [:]
        unflushed = []
        delegate = nil
    }

    @inline(__always)
    private func send(to peer: NodeID, _ send: (RPCConnection) -> SendOutcome) -> PeerSendOutcome {
        eventLoop.assertInEventLoop()
        guard let link = links[peer] else { return .unknownPeer }
        guard let connection = link.connectionForSending() else { return .unreachable(link.closeReason) }
        switch send(connection) {
        case .queued:
            if !link.isUnflushed {
                link.isUnflushed = true
                unflushed.append(link)
            }
            return .queued
        case .busy: return .busy
        case .tooLarge(let limit): return .tooLarge(limit: limit)
        case .closed: return .unreachable(connection.closeReason ?? .closedByRemote)
        }
    }
}
