import AccessControl
import Backup
import Coordinator
import Gossip
import NodeCore
import NodeGate
import NodeSecurity
import RPC
import ReplicaHandoff
import StateMachines
import WireFormat

/// A connection that a client or another node has opened to this node.
///
/// Requests for a single key are served on the connection's own event loop. Those about the cluster or whole partitions
/// are passed to the control plane. All pass the gate first, except for what nodes ask each other.
///
/// If a request is malformed, or not allowed from this remote end, or if its response exceeds the maximum frame length,
/// the response is a failure (``FrameFlags/failure``), and the connection stays open. It is closed only if the framing
/// is invalid, or if the remote end does not read its responses.
final class InboundConnection: RPCConnectionDelegate {
    private let connection: RPCConnection
    private let shard: ShardRunner
    private let control: ControlRunner
    private let service: RPCService
    private let observers: NodeObservers
    private var id: UInt32 = 0
    private var isUnflushed = false
    /// Whether a message was rejected before.
    private var hasRefused = false

    /// Whether the remote end is a node.
    let isPeer: Bool
    private let readsExtensions: Bool
    private let readsRegisters: Bool
    private let node: NodeID
    /// The login, and whether it has proved to be a member; `nil` if the node has no secret.
    private let login: (caller: Requester, isMember: Bool)?

    private var client: RequestContext { RequestContext(via: .rpc, by: login?.caller) }

    init(
        _ connection: RPCConnection, shard: ShardRunner, control: ControlRunner, service: RPCService,
        observers: NodeObservers
    ) {
        self.connection = connection
        self.shard = shard
        self.control = control
        self.service = service
        self.observers = observers
        isPeer = connection.remote?.role == .peer
        readsExtensions = connection.remote?.readsExtensions ?? false
        readsRegisters = connection.remote?.features.contains(.registers) ?? false
        node = connection.remote?.nodeID ?? .zero
        login = service.security == nil ? nil : connection.channel.flatMap(NodeGuard.login)
    }

    /// Appends the response that `body` writes, with extension fields if the remote end can read them. Returns whether
    /// the caller must flush the connection; `false` if an earlier call has already returned `true`.
    func reply(kind: FrameKind, requestID: UInt64, _ body: (inout ByteBuffer, _ isExtended: Bool) -> Void) -> Bool {
        let outcome = connection.send(kind: kind, flags: .reply, requestID: requestID) { body(&$0, readsExtensions) }
        if case .tooLarge(let limit) = outcome {
            observers.observe(.message(.responseTooLarge(kind, limit: limit)))
            return fail(kind: kind, requestID: requestID, .tooLarge(limit: limit))
        }
        return isFirstUnflushed(after: outcome)
    }

    /// Appends a failure as the response. Returns the same as ``reply(kind:requestID:_:)``.
    private func fail(kind: FrameKind, requestID: UInt64, _ failure: RequestFailure) -> Bool {
        isFirstUnflushed(
            after: connection.send(kind: kind, flags: [.reply, .failure], requestID: requestID) {
                failure.encode(into: &$0, isExtended: readsExtensions)
            })
    }

    private func isFirstUnflushed(after outcome: SendOutcome) -> Bool {
        guard outcome == .queued else {
            // The remote end sends requests, but does not read the responses.
            observers.observe(.message(.responsesUnread(outcome)))
            connection.close()
            return false
        }
        defer { isUnflushed = true }
        return !isUnflushed
    }

    func flush() {
        isUnflushed = false
        connection.flush()
    }

    func connectionOpened(_ connection: RPCConnection) {
        id = shard.add(self)
        if isPeer {
            control.receive(.contacted(by: node))
        }
    }

    func connection(_ connection: RPCConnection, received frame: Frame) {
        // A response, although this node sends no requests over inbound connections.
        guard !frame.flags.contains(.reply) else { return }
        do throws(DecodingFailure) {
            try handle(frame)
        } catch {
            refuse(frame, error)
        }
    }

    /// Responds with a failure to a request that is malformed, or not allowed from this remote end.
    func refuse(_ frame: Frame, _ error: DecodingFailure) {
        observers.observe(
            .message(
                .rejected(
                    frame.kind, from: connection.remote?.address ?? "unknown", error, isFirst: !hasRefused)))
        hasRefused = true
        fail(frame, .refused(frame.kind, error))
    }

    /// Responds to a request with a failure, at the end of the batch.
    private func fail(_ frame: Frame, _ failure: RequestFailure) {
        if fail(kind: frame.kind, requestID: frame.requestID, failure) {
            shard.flushLater(self)
        }
    }

    func connectionReadComplete(_ connection: RPCConnection) {
        shard.finishBatchSoon()
    }

    func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {
        shard.remove(id)
        // If a connection ends during a read, `connectionReadComplete` is not called. Without this call, the operations
        // that were received would wait until something else happens on this event loop.
        shard.finishBatch()
    }

    /// Passes a request to the part of the node that answers it.
    private func handle(_ frame: Frame) throws(DecodingFailure) {
        var payload = frame.payload
        let (caller, control) = (ControlCaller(connection: id, requestID: frame.requestID), control)
        guard frame.kind != .security, frame.kind != .ledger else { return try handleSecurity(frame, for: caller) }
        switch try RequestRoute(to: frame.kind, ofPeer: isPeer) {
        case .shard where frame.kind == .consensus:
            shard.handle(atomic: try AtomicEvent(question: frame, over: id))
        case .shard:
            var trace: TraceCarrier?
            // This precedes the time by which a read judges expiry, so the response removes no value that the read has
            // found alive.
            let arrival = Clock.now()
            let event = try ShardEvent(question: frame, over: id, time: shard.commonTime, trace: &trace)
            if case .request(let request, _) = event, !admit(ClientOperation(request), of: frame) { return }
            shard.tracing?.begin(event, with: trace)
            shard.handle(event, via: frame.kind == .request ? .rpc : nil, at: arrival)
        case .control where frame.kind == .exchange && !readsRegisters:
            control.handle(exchangeOfEarlierRelease: frame, of: node, over: id)
        case .control:
            // Of these requests, a client may only send that for statistics.
            guard isPeer || admit(ClientOperation(.status), of: frame) else { return }
            control.handle(question: frame, of: node, over: id)
        case .status:
            let request = try ClusterRequest(decoding: &payload)
            do {
                try service.answer(request, ofPeer: isPeer, in: client) { json in
                    control.answer(caller, kind: .query) { buffer, _ in buffer.writeImmutableBuffer(json) }
                }
            } catch {
                fail(frame, error.failure)
            }
        case .backup:
            let request = try BackupRequest(decoding: &payload)
            do {
                try service.serve(request, in: client) { response in
                    control.answer(caller, kind: .backup) { buffer, _ in response.encode(into: &buffer) }
                }
            } catch {
                fail(frame, error.failure)
            }
        }
    }

    private func handleSecurity(_ frame: Frame, for caller: ControlCaller) throws(DecodingFailure) {
        var payload = frame.payload
        guard frame.kind == .ledger else {
            let command = try SecurityCommand(decoding: &payload)
            do {
                return try service.run(command, in: client) { [control] answer in
                    control.answer(caller, kind: .security) { buffer, _ in answer.encode(into: &buffer) }
                }
            } catch {
                return fail(frame, error.failure)
            }
        }
        guard login?.isMember == true else { throw .invalid("message kind") }
        let ledger = try AccessLedger(decoding: &payload)
        try payload.decodeExtensions("ledger")
        service.security?.answer(ledger) { [control] reply in
            control.answer(caller, kind: .ledger) { buffer, _ in reply.encode(into: &buffer) }
        }
    }

    /// Returns whether an operation passes the gate. If not, it responds to the request.
    private func admit(_ operation: ClientOperation, of frame: Frame) -> Bool {
        do {
            try service.gate.admit(operation, in: client)
            return true
        } catch {
            fail(frame, error.failure)
            return false
        }
    }
}
