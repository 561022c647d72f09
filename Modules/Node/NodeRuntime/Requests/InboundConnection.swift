import Causality
import Coordinator
import Gossip
import KeyQueries
import NIOCore
import NodeControl
import NodeGate
import NodeRequests
import NodeSecurity
import RPC
import RPCFraming
import RedisCommands
import ReplicaSync
import RowGroups
import StateMachines

/// A connection that a client or another node has opened to this node.
///
/// Requests for a single key are served on the connection's own event loop. Those about the cluster or whole partitions
/// are passed to the control plane. All pass the gate first, except for what nodes ask each other.
///
/// If a request is malformed, or not allowed from this remote end, or if its response exceeds the maximum frame length,
/// the response is a failure (``FrameFlags/failure``), and the connection stays open. It is closed only if the framing
/// is invalid, if the remote end does not read its responses, or if the node stops.
final class InboundConnection: RPCConnectionDelegate {
    private enum Phase {
        case serving
        /// The node is stopping, and reads nothing from this client, so that the connection falls idle.
        case draining
        /// The node reads again, and still closes the connection as soon as it is idle.
        case ending
    }

    /// How long a stopping node reads nothing from a client. One slow request must not hold up the others for longer.
    private static let drainTime: TimeAmount = .milliseconds(250)

    private let connection: RPCConnection
    private let shard: ShardRunner
    private let control: ControlRunner
    private let service: RPCService
    private let observers: NodeObservers
    private var id: UInt32 = 0
    /// Whether a message was rejected before.
    private var hasRefused = false
    private var phase: Phase = .serving

    /// Whether the remote end is a node.
    let isPeer: Bool
    private var readsFarewell: Bool { connection.remote?.features.contains(.farewell) ?? false }
    private let node: NodeID
    /// The login, and whether it has proved to be a member; `nil` if the node has no secret.
    private let login: (caller: Requester, isMember: Bool)?

    /// The way of its requests for keys into the node.
    private let line: WaitingLine?
    private let queries: ConnectionQueries
    private let calls: ConnectionCalls
    private let groups: GroupQuestions
    private let largeFrames: LargeFrames
    private let responses: ResponseWriter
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
        node = connection.remote?.nodeID ?? .zero
        login = service.security == nil ? nil : connection.channel.flatMap(NodeGuard.login)
        line = service.gate.openLine(on: connection.eventLoop)
        queries = ConnectionQueries(gate: service.gate, control: control)
        calls = ConnectionCalls(service: service, control: control, requester: login?.caller, line: line)
        groups = GroupQuestions(over: connection, service: service)
        largeFrames = LargeFrames(over: connection, line: line, gate: service.gate, budget: service.groupFrames)
        responses = ResponseWriter(to: connection, observers: observers)
    }

    /// Appends the response that `body` writes. Returns whether the caller must flush the connection; `false` if an
    /// earlier call has already returned `true`.
    func reply(kind: FrameKind, requestID: UInt64, _ body: (inout ByteBuffer) -> Void) -> Bool {
        let flags: FrameFlags =
            (kind == .replica || kind == .reads) && shard.isCongested ? [.reply, .congestion] : .reply
        return responses.reply(kind: kind, flags: flags, requestID: requestID, body)
    }

    /// Appends the answer of a group's runner. Returns the same as ``reply(kind:requestID:_:)``.
    func reply(_ answer: GroupAnswer, requestID: UInt64) -> Bool {
        let sent = connection.queuedByteCount > service.groups.answerQueueBytes ? answer.shortened : answer
        return reply(kind: .group, requestID: requestID) { buffer in sent.encode(into: &buffer) }
    }

    func flush() {
        responses.isUnflushed = false
        guard phase != .serving, connection.hasAnsweredClient else { return connection.flush() }
        _ = connection.send(kind: .request, flags: .reply, requestID: FrameHeader.farewellID) { _ in }
        connection.close(awaitsRemote: true)
    }

    /// Closes the connection of a client that knows the farewell as soon as it has all its responses. It then sends the
    /// rest to another node, without the cost of a refusal.
    func beginStop() {
        guard !isPeer, readsFarewell else { return }
        phase = .draining
        connection.holdInput()
        connection.eventLoop.assumeIsolated().scheduleTask(in: Self.drainTime) {
            self.phase = .ending
            self.readOn()
        }
        flush()
    }

    /// Closes the connection of a peer with the last response of the shard.
    func close(with farewell: PeerResponse) {
        guard isPeer else { return }
        _ = reply(kind: .replica, requestID: FrameHeader.farewellID) { farewell.encode(into: &$0) }
        connection.close(awaitsRemote: true)
    }

    func connectionOpened(_ connection: RPCConnection) {
        id = shard.add(self)
        connection.onIncompleteFrame = { self.announce($0, length: $1) }
        if isPeer {
            control.receive(.contacted(by: node))
        }
        if shard.machine.isStopping { beginStop() }
    }

    func connection(_ connection: RPCConnection, received frame: Frame) {
        // A response, although this node sends no requests over inbound connections.
        guard !frame.flags.contains(.reply) else {
            largeFrames.claim = nil
            return
        }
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
        if responses.fail(kind: frame.kind, requestID: frame.requestID, failure) {
            shard.flushLater(self)
        }
    }

    private func fail(_ frame: Frame, ifRefused failure: RequestFailure?) {
        if let failure { fail(frame, failure) }
    }

    func connectionReadComplete(_ connection: RPCConnection) {
        shard.finishBatchSoon()
    }

    func connectionClosed(_ connection: RPCConnection, reason: ConnectionCloseReason) {
        shard.remove(id)
        line?.close()
        largeFrames.claim = nil
        queries.cancelAll()
        groups.end()
        // If a connection ends during a read, `connectionReadComplete` is not called. Without this call, the operations
        // that were received would wait until something else happens on this event loop.
        shard.finishBatch()
    }

    /// Passes a request to the part of the node that answers it.
    private func handle(_ frame: Frame) throws(DecodingFailure) {
        var payload = frame.payload
        let caller = ControlCaller(connection: id, requestID: frame.requestID)
        switch frame.kind {
        case .keys: return try queries.begin(frame, for: caller, in: client) { fail(frame, $0) }
        case .reads where isPeer:
            return try shard.serve(bundle: payload, over: id)
        case .member where isPeer:
            return control.receive(query: .asked(try MemberQuestion(decoding: &payload), by: caller))
        case .group where isPeer:
            return groups.ask(try GroupQuestion(decoding: &payload), over: id, requestID: frame.requestID)
        case .group:
            return fail(frame, ifRefused: try calls.copy(&payload, for: caller, claimed: largeFrames.claim.take()))
        case .table: return try calls.callTables(&payload, for: caller, on: connection.eventLoop)
        case .apply:
            let refusal = try calls.apply(
                payload, for: caller, claimed: largeFrames.claim.take(), on: connection.eventLoop)
            return fail(frame, ifRefused: refusal)
        case .snapshot: return fail(frame, ifRefused: try calls.readSnapshot(payload, for: caller))
        case .security: return fail(frame, ifRefused: try calls.runSecurityCommand(&payload, for: caller))
        case .ledger:
            guard login?.isMember == true else { throw .invalid("message kind") }
            return try calls.exchangeLedgers(&payload, for: caller)
        case .redis where isPeer: return control.answer(try RedisQuestion(decoding: &payload), for: caller)
        case .channel where isPeer: return control.deliver(try ChannelMessage(decoding: &payload), for: caller)
        default: break
        }
        switch try RequestRoute(to: frame.kind, ofPeer: isPeer) {
        case .shard where frame.kind == .request:
            var trace: TraceCarrier?
            let request: KeyRequest = try KeyRequest(decoding: &payload, trace: &trace)
            do {
                try service.gate.check(request, in: client)
            } catch {
                return fail(frame, error.failure)
            }
            enter(request, id: frame.requestID, trace: trace)
        case .shard:
            var trace: TraceCarrier?
            let event = try RequestEvent(question: frame, over: id, at: shard.storage.time.read(), trace: &trace)
            shard.tracing?.begin(event, with: trace)
            shard.add(event)
        case .control:
            // Of these requests, a client may only send that for statistics.
            guard isPeer || admit(ClientOperation(.status), of: frame) else { return }
            control.handle(question: frame, of: node, over: id)
        case .status: fail(frame, ifRefused: try calls.askCluster(&payload, for: caller, isPeer: isPeer))
        case .backup:
            fail(frame, ifRefused: try calls.serveBackup(&payload, for: caller, claimed: largeFrames.claim.take()))
        }
    }

    /// Passes a client's request to the shard when the node has room for it.
    private func enter(_ request: KeyRequest, id requestID: UInt64, trace: TraceCarrier?) {
        guard let line else { return begin(request, id: requestID, by: nil, trace: trace) }
        let passage: WaitingLine.Passage<WaitingLine.Pass>? = line.enter(request, in: client) {
            { [bound = NIOLoopBound(self, eventLoop: connection.eventLoop)] passage, request in
                bound.value.begin(request, id: requestID, by: passage, trace: trace)
                bound.value.readOn()
            }
        }
        if let passage { return begin(request, id: requestID, by: passage, trace: trace) }
        if line.isFull { connection.holdInput() }
    }

    private func begin(
        _ request: KeyRequest, id requestID: UInt64, by passage: WaitingLine.Passage<WaitingLine.Pass>?,
        trace: TraceCarrier?
    ) {
        let pass: WaitingLine.Pass?
        switch passage {
        case .refused(let failure): return refuse(requestID, of: .request, failure)
        case .open(let given): pass = given
        case nil: pass = nil
        }
        let arrival: Instant = Clock.now()
        let wall: UInt64 = shard.storage.time.milliseconds(at: arrival)
        let recipient: ClientCalls.Recipient = .completion { [shard, id] response in
            pass?.finish(with: response)
            shard.inbound[id]?.reply(response.ended(at: wall), requestID: requestID)
        }
        shard.add(request, via: .rpc, for: recipient, at: arrival) { caller in
            shard.tracing?.begin(.request(request, from: caller), with: trace)
        }
    }

    private func reply(_ response: KeyResponse, requestID: UInt64) {
        if reply(kind: .request, requestID: requestID, { response.encode(into: &$0) }) { shard.flushLater(self) }
    }

    private func announce(_ header: FrameHeader, length: Int) {
        largeFrames.announce(header, length: length, in: client) { failure in
            if let failure { self.refuse(header.requestID, of: header.kind, failure) }
            self.readOn()
        }
    }

    /// Responds to a request that the node has no room for, as its shard would.
    private func refuse(_ requestID: UInt64, of kind: FrameKind, _ failure: RequestFailure) {
        guard connection.isOpen else { return }
        let needsFlush =
            kind == .request
            ? reply(kind: kind, requestID: requestID) { KeyResponse.failed(failure).encode(into: &$0) }
            : responses.fail(kind: kind, requestID: requestID, failure)
        if needsFlush { shard.flushLater(self) }
    }

    private func readOn() {
        if !largeFrames.awaitsRoom, phase != .draining { connection.releaseInput() }
        shard.finishBatchSoon()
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

extension KeyResponse {
    /// Removes expired values by the common time, so that the result does not depend on the client's clock. The time is
    /// that of the request's arrival, by which a read judges expiry too: a lock that has expired since may be renewed.
    fileprivate func ended(at arrival: UInt64) -> KeyResponse {
        switch self {
        case .found(let object): .found(object.ended(at: arrival))
        case .written(let dot, let object?): .written(dot: dot, object: object.ended(at: arrival))
        case .written, .returned, .absent, .failed: self
        }
    }
}
