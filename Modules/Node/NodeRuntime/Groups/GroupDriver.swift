import Causality
import Coordinator
import GroupKinds
import Hashing
import NIOCore
import NodeControl
import NodeGate
import NodeMetrics
import NodeRequests
import RPC
import RPCFraming
import RedisCommands
import Ring
import RowGroups
import StateMachines
import Storage
import Synchronization

/// Drives the `GroupPlane` of one event loop. It has connections of its own, so transfers do not delay its questions.
// Unchecked, because its variables are only used on that event loop, as it asserts. Other threads use the inbox.
final class GroupDriver: @unchecked Sendable {
    typealias Completion = @Sendable (GroupOutcome) -> Void

    private enum Input: Sendable {
        case request(GroupRequest, group: ByteBuffer, client: UInt64, Completion)
        case event(GroupEvent)
        case ran([BatchResult])
        case inspect(group: ByteBuffer)
        case view(ClusterView)
        case reconnect(NodeID)
    }

    static let stopped: GroupFailure = GroupFailure(.unavailable, "this node is stopping: use another one")
    /// How often both ends of a connection look whether a large message is advancing.
    static let transferInterval: Duration = GroupLimits().tick
    /// How long the upkeep is not told again that a group has changed, unless it begins a visit.
    private static let changeInterval: Duration = .milliseconds(100)

    /// The time into a turn after which batches no longer run on the event loop.
    private static let quickTime: Duration = .milliseconds(2)

    private let upkeep: UpkeepDriver
    private let inbox: Inbox<Input>
    private let lastClient: Atomic<UInt64> = Atomic(0)
    private let shards: [ShardRunner]
    /// The shard of its event loop.
    private let shard: ShardRunner
    private let control: ControlRunner
    private let limits: DatabaseLimits
    /// The batches of this turn that can share a thread.
    private var shortBatches: [GroupBatch] = []
    /// The results of those that have run on the event loop.
    private var quickResults: [BatchResult] = []
    private var view: ClusterView
    private var nextTransferPoll: Instant = .zero
    private var nextChangeReports: [ByteBuffer: Instant] = [:]
    private var inspector: GroupInspector = GroupInspector()
    private var plane: GroupPlane
    private var effects: Effects<GroupEffect> = Effects()
    private var clients: [UInt64: Completion] = [:]
    /// The answers of this turn, by connection.
    private var answers: [UInt32: [(answer: GroupAnswer, requestID: UInt64)]] = [:]
    private var peers: PeerConnections?
    private var endpoints: PeerEndpoints = PeerEndpoints()
    private var timer: DeadlineTimer = DeadlineTimer()

    init(
        of plane: GroupPlane, in view: ClusterView, on shard: ShardRunner, among shards: [ShardRunner],
        control: ControlRunner, upkeep: UpkeepDriver, limits: DatabaseLimits
    ) {
        (self.view, self.shards, self.control, self.limits) = (view, shards, control, limits)
        self.plane = plane
        self.shard = shard
        self.upkeep = upkeep
        inbox = Inbox(on: shard.eventLoop)
    }

    // MARK: - From any thread

    func start(dialer: PeerDialer) {
        shard.eventLoop.execute {
            self.peers = PeerConnections(
                with: dialer, on: self.shard.eventLoop, delegate: self, seed: .random(in: 0 ... .max))
            self.takeTurn()
        }
    }

    func perform(_ request: GroupRequest, on group: ByteBuffer, completion: @escaping Completion) -> OpenQuery {
        let client: UInt64 = lastClient.add(1, ordering: .relaxed).newValue
        if !post(.request(request, group: group, client: client, completion)) { completion(.notApplied(Self.stopped)) }
        return OpenQuery { self.receive(.withdrawn(group: group, client: client)) }
    }

    func receive(_ event: GroupEvent) { post(.event(event)) }

    func receive(_ results: [BatchResult]) { post(.ran(results)) }

    func noteDamage(in group: ByteBuffer) { upkeep.receive(.metDamage(group: group)) }

    /// Tells the upkeep what this node knows of a group.
    func inspect(_ group: ByteBuffer) { post(.inspect(group: group)) }

    func adopt(_ view: ClusterView) { post(.view(view)) }

    func reconnect(to node: NodeID) { post(.reconnect(node)) }

    /// Closes the connections, and gives each request its outcome.
    func stop() async {
        try? await shard.eventLoop.submit {
            self.timer.cancel()
            self.peers.take()?.close()
            for case .request(_, _, _, let completion) in self.inbox.close() {
                completion(.notApplied(Self.stopped))
            }
            for completion in exchange(&self.clients, with: [:]).values { completion(.unknown(Self.stopped)) }
        }.get()
    }

    @discardableResult
    private func post(_ input: Input) -> Bool { inbox.post(input) { self.takeTurn() } }

    // MARK: - On the event loop

    private func takeTurn() {
        shard.eventLoop.assertInEventLoop()
        guard let peers else { return }
        let now: Instant = Clock.now()
        for input in inbox.takeAll() { handle(input, at: now) }
        if nextTransferPoll <= now {
            nextTransferPoll = now.advanced(by: Self.transferInterval)
            for node in peers.pollTransfers() { plane.receive(.transferring(node), at: now, into: &effects) }
        }
        plane.expire(at: now, into: &effects)
        effects.drain { carryOut($0, at: now) }
        while !quickResults.isEmpty {
            for result in exchange(&quickResults, with: []) { plane.receive(.ran(result), at: now, into: &effects) }
            effects.drain { carryOut($0, at: now) }
        }
        if !shortBatches.isEmpty { threads.run(exchange(&shortBatches, with: [])[...]) }
        peers.flush()
        for (connection, own) in exchange(&answers, with: [:]) {
            ShardRunner.owner(of: connection, in: shards)?.answer(own, over: connection)
        }
        timer.arm(at: plane.nextDeadline, now: now, on: shard.eventLoop) {
            self.timer.cancel()
            self.takeTurn()
        }
    }

    private func handle(_ input: Input, at now: Instant) {
        switch input {
        case .request(let request, let group, let client, let completion):
            clients[client] = completion
            plane.receive(
                .requested(view.timed(request, for: group), group: group, client: client), at: now, into: &effects)
        case .event(let event):
            plane.receive(event, at: now, into: &effects)
        case .ran(let results):
            for result in results { plane.receive(.ran(result), at: now, into: &effects) }
        case .inspect(let group):
            nextChangeReports[group] = nil
            let inspection = inspector.inspect(group, in: control.storage.reader, under: view, by: plane, at: now)
            upkeep.receive(.inspected(inspection, group: group))
        case .view(let next):
            view = next
            endpoints.update(from: next, on: peers)
            plane.receive(
                .placementChanged { next.runners(forHead: GroupKeys.standard.head(of: $0)) }, at: now, into: &effects)
            plane.receive(next.reachOfGroups, at: now, into: &effects)
        case .reconnect(let node):
            peers?.retry(node)
        }
    }

    private func carryOut(_ effect: GroupEffect, at now: Instant) {
        switch effect {
        case .reply(let outcome, let client):
            switch outcome {
            case .done: control.observers.count(.groupDone)
            case .notApplied: control.observers.count(.groupNotApplied)
            case .unknown: control.observers.count(.groupUnknown)
            }
            clients.removeValue(forKey: client)?(outcome)
        case .ask(let question, let node):
            if peers?.send(to: node, kind: .group, requestID: question.call, question.encode) != .queued {
                receive(.lost(node))
            }
        case .answer(let answer, let caller):
            answers[caller.connection, default: []].append((answer, caller.requestID))
        case .run(let batch):
            control.observers.count(.groupBatch)
            let kind = GroupKind(name: batch.group)
            if kind?.runsScripts == true {
                threads.run(alone: batch)
            } else if now.duration(to: Clock.now()) < Self.quickTime,
                let result = threads.performIfQuick(batch, of: kind)
            {
                quickResults.append(result)
            } else {
                shortBatches.append(batch)
            }
        case .store(let call, let group, let number, let reserve):
            if case .swapHead = call, GroupKind(name: group)?.expiresPromptly == true {
                reportChange(of: group, at: now)
            }
            let keys: GroupKeys = .standard
            switch keys.request(for: call, of: group, reserve: reserve) {
            case .key(let request):
                shard.serve(request, via: .groups) { [control] response in
                    guard let search = PageSearch(after: response, to: call, of: group) else {
                        let result: StoreResult = keys.result(of: response)
                            .mindingLoss(after: call, of: group, in: control.publishedView.withLock { $0.ring })
                        return self.receive(.stored(result, call: number))
                    }
                    search.run(through: control) { self.receive(.stored($0, call: number)) }
                }
            case .listing(let request):
                control.eventLoop.execute {
                    self.control.list(request) { self.receive(.stored(keys.result(of: $0), call: number)) }
                }
            }
        }
    }

    /// Has the upkeep visit a group soon. A report of each swap would keep waking its event loop.
    private func reportChange(of group: ByteBuffer, at now: Instant) {
        guard nextChangeReports[group, default: .zero] <= now else { return }
        nextChangeReports[group] = now.advanced(by: Self.changeInterval)
        upkeep.receive(.changed(group: group))
    }

    private var threads: BatchThreads {
        BatchThreads(storage: control.storage, tokenSpace: view.ring.tokenSpace, limits: limits, driver: self)
    }
}

extension GroupDriver: PeerConnectionsDelegate {
    func peers(_ peers: PeerConnections, received frame: Frame, from peer: NodeID) {
        var payload: ByteBuffer = frame.payload
        // Any other frame is the farewell of a node that stops.
        let answer: GroupAnswer? =
            frame.kind == .group && !frame.flags.contains(.failure) ? try? GroupAnswer(decoding: &payload) : nil
        receive(answer.map { .answered($0, by: peer) } ?? .lost(peer))
    }

    func peers(_ peers: PeerConnections, lost peer: NodeID, reason: ConnectionCloseReason) { receive(.lost(peer)) }
}
