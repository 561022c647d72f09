import NIOCore
import RPCFraming
import StateMachines

/// One peer of ``PeerConnections``: its endpoints, its connection, and the delay before the next attempt.
final class PeerLink: RPCConnectionDelegate {
    private enum State {
        case idle
        case connecting(RPCConnection)
        case open(RPCConnection)
        indirect case waiting(ConnectionCloseReason, Scheduled<Void>)
        case closed
    }

    private let peer: NodeID
    /// The name of the peer, for observers.
    var name: String?
    /// The endpoints at which the peer may be reached; never empty.
    private var endpoints: [Endpoint]
    /// The index of the endpoint that is tried next, or that has answered.
    private var endpointIndex = 0
    /// The owner; released when the link is closed.
    private var owner: PeerConnections?
    private var state = State.idle
    private var backoff = Backoff()
    /// Whether this link is in the owner's list of links to flush.
    var isUnflushed = false

    init(_ peer: NodeID, at endpoints: [Endpoint], of owner: PeerConnections) {
        self.peer = peer
        self.endpoints = endpoints
        self.owner = owner
    }

    private var endpoint: Endpoint { endpoints[endpointIndex] }

    var isOpen: Bool {
        if case .open = state { true } else { false }
    }

    var queuedByteCount: Int {
        if case .open(let connection) = state { connection.queuedByteCount } else { 0 }
    }

    func pollTransfer() -> Bool {
        if case .open(let connection) = state { connection.pollTransfer() } else { false }
    }

    /// Why there is no ``connectionForSending()``.
    var closeReason: ConnectionCloseReason {
        if case .waiting(let reason, _) = state { reason } else { .closedHere }
    }

    /// Returns the connection that takes frames now, and opens one if necessary.
    func connectionForSending() -> RPCConnection? {
        switch state {
        case .open(let connection), .connecting(let connection): connection
        case .idle: connect()
        case .waiting, .closed: nil
        }
    }

    func flush() {
        isUnflushed = false
        if case .open(let connection) = state {
            connection.flush()
        }
    }

    func move(to endpoints: [Endpoint]) {
        guard endpoints != self.endpoints else { return }
        switch state {
        case .connecting, .open:
            // The endpoint in use, or else the last, so that the next attempt is at the first.
            endpointIndex = endpoints.firstIndex(of: endpoint) ?? endpoints.count - 1
        case .idle, .waiting, .closed:
            endpointIndex = 0
        }
        self.endpoints = endpoints
        backoff.reset()
        retry()
    }

    /// Reconnects now if the link is waiting to do so.
    func retry() {
        guard case .waiting(_, let timer) = state else { return }
        timer.cancel()
        _ = connect()
    }

    func close() {
        switch state {
        case .idle, .closed: break
        case .waiting(_, let timer): timer.cancel()
        case .connecting(let connection), .open(let connection): connection.close()
        }
        state = .closed
        owner = nil
    }

    private func connect() -> RPCConnection? {
        guard let owner else { return nil }
        let connection = RPCConnection.connect(
            to: endpoint, with: owner.dialer, expecting: peer, on: owner.eventLoop, delegate: self)
        state = .connecting(connection)
        return connection
    }

    // MARK: RPCConnectionDelegate

    func connectionOpened(_ connection: RPCConnection) {
        guard case .connecting = state else { return }
        state = .open(connection)
        backoff.reset()
        guard let owner else { return }
        owner.dialer.observer?(.reached(observed(at: endpoint)))
        owner.delegate?.peers(owner, reached: peer)
    }

    func connection(_ connection: RPCConnection, received frame: Frame) {
        guard case .open = state, let owner else { return }
        owner.delegate?.peers(owner, received: frame, from: peer)
    }

    func connectionReadComplete(_ connection: RPCConnection) {
        guard case .open = state, let owner else { return }
        owner.delegate?.peersReadComplete(owner, from: peer)
    }

    func connection(_ connection: RPCConnection, writabilityChanged isWritable: Bool) {
        guard case .open = state, let owner else { return }
        owner.delegate?.peers(owner, writabilityOf: peer, changedTo: isWritable)
    }

    func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {
        let lost = endpoint
        var haveAllFailed = true
        switch state {
        case .connecting:
            endpointIndex = (endpointIndex + 1) % endpoints.count
            haveAllFailed = endpointIndex == 0
        case .open: break
        case .idle, .waiting, .closed: return
        }
        guard let owner else { return }
        let isNew = backoff.failures == 0
        let (base, limit) = (owner.dialer.configuration.backoffBase, owner.dialer.configuration.backoffLimit)
        let delay = haveAllFailed ? backoff.fail(base: base, limit: limit, using: &owner.generator) : .zero
        let timer = owner.eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(delay)) { [weak self] in
            guard let self, case .waiting = self.state else { return }
            _ = self.connect()
        }
        state = .waiting(reason, timer)
        owner.dialer.observer?(.lost(observed(at: lost), reason, retry: delay, isNew: isNew))
        owner.delegate?.peers(owner, lost: peer, reason: reason)
    }

    private func observed(at endpoint: Endpoint) -> RPCObservation.Peer {
        RPCObservation.Peer(id: peer, name: name, endpoint: endpoint)
    }
}
