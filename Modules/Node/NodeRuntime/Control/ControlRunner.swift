import Causality
import ClusterMessages
import Coordinator
import Gossip
import GossipNetwork
import NIOCore
import NodeControl
import NodeMetrics
import NodeRequests
import RPC
import RPCFraming
import ReplicaSync
import Ring
import StateMachines
import Storage
import Synchronization

/// Drives the control plane on one event loop: its gossip datagrams, its connections to the other nodes, and its timer.
///
/// It does not share the shards' connections, so that transfers of whole partitions never delay requests.
// Unchecked, because its variables are only used on its event loop. The methods under "From any thread" switch to it
// first.
final class ControlRunner: @unchecked Sendable {
    let eventLoop: any EventLoop
    let storage: StorageRunner
    let observers: NodeObservers
    let metrics: MetricsRecorder
    /// The latest view, for any thread. It changes before any shard gets the new one.
    let publishedView: Mutex<ClusterView>
    /// Whether that view is of a standby. Each request of a client reads this, so it takes no lock.
    let isStandby: Atomic<Bool>
    let claims: ClaimKeeper
    /// The number of keys that the node has expired early, for any thread.
    let expiredEarly: Atomic<UInt64> = Atomic(0)

    let machine: ControlPlane
    var effects = Effects<ControlEffect>(capacity: 64)
    private var timer = DeadlineTimer()
    var pendingEvents: [ControlEvent] = []
    var shards: [ShardRunner] = []
    var peers: PeerConnections?
    private(set) var groups: GroupRouter?
    var peerEndpoints = PeerEndpoints()
    var calls = ControlCalls()
    private(set) lazy var queries: QueryRunner = QueryRunner(of: self, seed: .random(in: 0 ... .max))
    var channels: ChannelRelay = ChannelRelay()
    private var expiryRunner: ExpiryRunner = ExpiryRunner()
    /// The callers that wait for the statistics of another node, by the number of their request.
    var statisticsRequests: [UInt64: @Sendable (NodeStatistics?) -> Void] = [:]
    /// The same for reports about copies.
    var reportRequests: [UInt64: @Sendable (CopyReport?) -> Void] = [:]
    /// The same for deliveries.
    var deliveries: [UInt64: @Sendable (Bool) -> Void] = [:]
    var lastRequest: UInt64 = 0
    /// The operators that wait for the outcome of a commit, by the number of their request.
    var commits: [UInt64: @Sendable (CommitOutcome) -> Void] = [:]
    private var lastCommit: UInt64 = 0
    /// The clients that wait for a page of keys, by the number of their request.
    var listings: [UInt64: @Sendable (ListResponse) -> Void] = [:]
    var datagrams: GossipSocket?
    var pushPullClient: PushPullClient?
    private var servingCallbacks: [@Sendable () -> Void] = []
    private var isStopped = false
    private var loggedCatchUpProblem: HealthProblem?
    private var loggedAilment: String?
    private var keptClaim: ForeignClaim
    private var isTimeDisputed: Bool = false
    /// Whether the store coordinates writes. This is set only after the store was told to.
    var acceptsWrites = false
    /// What the `ArchiveWatch` has last found.
    var archiveProblems: [HealthProblem] = []
    /// What the watches of the disk and of the credentials have last found.
    var hostProblems: [HealthProblem] = []
    var freeBytes: Int?
    var sharedSettings: [String: UInt64] = [:]

    init(
        machine: ControlPlane, eventLoop: any EventLoop, storage: StorageRunner, claims: ClaimKeeper,
        observers: NodeObservers, metrics: MetricsRecorder
    ) {
        self.claims = claims
        keptClaim = claims.claim
        machine.foreignClaim = keptClaim
        publishedView = Mutex(machine.view)
        isStandby = Atomic(machine.view.ring.role == .standby)
        self.machine = machine
        self.eventLoop = eventLoop
        self.storage = storage
        self.observers = observers
        self.metrics = metrics
    }

    // MARK: - From any thread

    /// Starts the control plane, its connections and its timer.
    func start(
        dialer: PeerDialer, shards: [ShardRunner], groups: GroupRouter, datagrams: GossipSocket, seeds: GossipSeeds,
        inventory: StoreInventory, randomSeed: UInt64
    ) {
        eventLoop.execute { [self] in
            (self.shards, self.groups) = (shards, groups)
            self.datagrams = datagrams
            self.pushPullClient = PushPullClient(
                dialer: dialer, seeds: seeds, eventLoop: self.eventLoop, observers: self.observers)
            self.peers = PeerConnections(with: dialer, on: self.eventLoop, delegate: self, seed: randomSeed)
            self.handle(.start(seeds: seeds.addresses))
            self.handle(.transfer(.inventory(inventory)))
            self.storage.change { [weak self] store, _ in
                store.onAwaitedChange = { self?.receive(query: .logGrew) }
            }
            self.storage.whenDamaged { reports in
                self.eventLoop.execute {
                    let partitions = PartitionSet(damagedIn: reports, of: self.machine.view.ring.configuration)
                    self.handle(.transfer(.damaged(partitions)))
                    self.finishBatch()
                }
            }
            self.finishBatch()
        }
    }

    /// Passes an event from elsewhere to the control plane.
    func receive(_ event: ControlEvent) {
        eventLoop.execute {
            self.handle(event)
            self.finishBatch()
        }
    }

    /// Passes on the membership of another cluster, which has probed this node's address for the member `target`.
    func noteCall(of target: NodeID, in exchange: MembershipExchange) {
        eventLoop.execute {
            let now: Instant = self.readClock()
            self.machine.noteCall(
                of: target, in: exchange, isRestart: self.claims.isRestart, at: now, into: &self.effects)
            self.carryOutEffects(at: now)
            self.finishBatch()
        }
    }

    /// Tells the control plane how often the store has forgotten a copy.
    func storeHasForgotten(_ count: UInt64) {
        eventLoop.execute {
            let now = self.readClock()
            self.machine.storeHasForgotten(count, at: now, into: &self.effects)
            self.carryOutEffects(at: now)
            self.finishBatch()
        }
    }

    /// Handles a request of another node or a client that is not about a single key.
    func handle(question frame: Frame, of node: NodeID, over connection: UInt32) {
        eventLoop.execute {
            let caller = ControlCaller(connection: connection, requestID: frame.requestID)
            do throws(DecodingFailure) {
                switch try self.calls.read(
                    question: frame, of: node, over: connection, knowing: self.machine.membership)
                {
                case .event(let event): self.handle(event)
                case .statistics(let request): self.answer(.statistics(self.ownStatistics(for: request)), to: caller)
                case .nothing: break
                }
            } catch {
                ShardRunner.owner(of: connection, in: self.shards)?.refuse(frame, over: connection, error)
            }
            self.finishBatch()
        }
    }

    /// Calls `completion` once this node serves its share of the data, or when it stops.
    func whenServing(_ completion: @escaping @Sendable () -> Void) {
        eventLoop.execute {
            if self.isServing || self.isStopped {
                completion()
            } else {
                self.servingCallbacks.append(completion)
            }
        }
    }

    /// Whether the node has its share of the data, and coordinates writes.
    var isServing: Bool { machine.isServing(acceptsWrites: acceptsWrites) }

    func notifyIfServing() {
        guard isServing else { return }
        let waiting = servingCallbacks
        servingCallbacks = []
        waiting.forEach { $0() }
    }

    func answer(_ answer: ControlResponse, to caller: ControlCaller) {
        self.answer(caller, kind: answer.kind) { answer.encode(into: &$0) }
    }

    /// Sends a response over the connection that the request came from.
    func answer(
        _ caller: ControlCaller, kind: FrameKind,
        _ body: @escaping @Sendable (inout ByteBuffer) -> Void
    ) {
        ShardRunner.owner(of: caller.connection, in: shards)?.answer(caller, kind: kind, body)
    }

    /// Stops sending and receiving, and calls every pending completion.
    func stop() async {
        let stopping = eventLoop.submit { () -> PushPullClient? in
            self.isStopped = true
            self.timer.cancel()
            self.peers?.close()
            (self.peers, self.groups) = (nil, nil)
            self.datagrams = nil
            self.servingCallbacks.forEach { $0() }
            self.servingCallbacks = []
            self.statisticsRequests.values.forEach { $0(nil) }
            self.statisticsRequests = [:]
            self.reportRequests.values.forEach { $0(nil) }
            self.reportRequests = [:]
            self.deliveries.values.forEach { $0(false) }
            self.deliveries = [:]
            self.commits.values.forEach { $0(.notWritten) }
            self.commits = [:]
            self.listings.values.forEach { $0(.failure(.stopped)) }
            self.listings = [:]
            self.channels.stop()
            return self.pushPullClient.take()
        }
        try? await stopping.get()?.close()
    }

    // MARK: - On the event loop

    /// Passes an event to the state machine, and carries out the effects.
    func handle(_ event: consuming ControlEvent) {
        let now = readClock()
        machine.receive(event, at: now, into: &effects)
        carryOutEffects(at: now)
    }

    /// Lets a node at the address of an absent member find out that it is expected to be that one.
    func callAbsentMember() {
        let now: Instant = Clock.now()
        machine.callAbsentMember(at: now, into: &effects)
        carryOutEffects(at: now)
    }

    func readClock() -> Instant {
        let now = Clock.now()
        machine.set(disk: storage.disk.reading(at: now))
        machine.set(wall: Clock.wallMilliseconds(), at: now)
        return now
    }

    func finishBatch() {
        // Later, because a callback may pass further events.
        if !servingCallbacks.isEmpty, isServing { eventLoop.execute { self.notifyIfServing() } }
        storage.time.update(from: machine.clock)
        let problem = machine.catchUpProblem
        if problem != loggedCatchUpProblem { observers.log?.note(catchUp: problem) }
        loggedCatchUpProblem = problem
        let clockProblem: HealthProblem? = machine.clockProblem
        if (clockProblem != nil) != isTimeDisputed { observers.log?.note(clock: clockProblem) }
        isTimeDisputed = clockProblem != nil
        if keptClaim != machine.foreignClaim {
            keptClaim = machine.foreignClaim
            claims.adopt(keptClaim, writingWith: storage, observers: observers)
        }
        let ailment: String? = machine.ailment
        if exchange(&loggedAilment, with: ailment) != ailment { observers.log?.note(ailment: ailment) }
        channels.resume(in: machine.view, over: peers)
        peers?.flush()
        guard !isStopped else { return }
        if let expiry = machine.earlyExpiry { expiryRunner.run(expiry, in: self) }
        let deadline = machine.nextDeadline.orEarlier(calls.nextDeadline).orEarlier(queries.nextDeadline).orEarlier(
            channels.nextDeadline)
        timer.arm(at: deadline, now: Clock.now(), on: eventLoop) { self.expire() }
    }

    /// Returns the statistics of this node.
    func ownStatistics(for request: StatisticsRequest = StatisticsRequest()) -> NodeStatistics {
        var statistics = machine.statistics(of: storage.reader, for: request, at: Clock.now())
        statistics.readRepairs = metrics.count(of: .staleCopy)
        statistics.load = metrics.load
        statistics.usage = metrics.usage
        statistics.problems = machine.problems(
            of: storage.reader, acceptsWrites: acceptsWrites, failure: storage.writeFailure,
            isDiskHanging: storage.disk.reading(at: Clock.now()).isHanging)
        // While any record may be missing, every group that was never used looks lost.
        let upkeep: [HealthProblem] = storage.reader.mayLackRecords ? [] : groups?.upkeep.problems ?? []
        statistics.problems? += archiveProblems + hostProblems + upkeep
        statistics.sharedSettings = sharedSettings
        statistics.freeBytes = freeBytes.map { UInt64($0) }
        statistics.diskBytes = storage.diskBytes.map { UInt64($0) }
        return statistics
    }

    /// Carries out an operator's word about lost data. The report may not show its effect yet.
    func handle(
        loss action: StoreLoss.Action, from position: UInt64, _ completion: @escaping @Sendable (StoreLoss?) -> Void
    ) {
        let now: Instant = readClock()
        let (known, dropsKeys) = machine.handle(loss: action, of: storage.reader, at: now, into: &effects)
        carryOutEffects(at: now)
        finishBatch()
        if dropsKeys { storage.change { store, _ in store.dropDamagedKeys(limit: StoreLoss.keyLimit) } }
        storage.runOnTaskThread { [reader = storage.reader] isOpen in
            guard isOpen else { return completion(nil) }
            var loss: StoreLoss = known
            do throws(StorageFailure) {
                if action == .examine { loss.next = try LogExamination(of: reader)?.step(from: position) }
            } catch {
                return completion(nil)
            }
            if action != .examine { loss.add(damageOf: reader) }
            completion(loss)
        }
    }

    /// Applies an operator's plan.
    func commit(_ order: PlanCommit, _ completion: @escaping @Sendable (CommitOutcome) -> Void) {
        guard !isStopped else { return completion(.notReady) }
        lastCommit += 1
        commits[lastCommit] = completion
        handle(.commit(order, request: lastCommit))
        finishBatch()
    }

    /// Coordinates a page of keys.
    func list(_ request: ListRequest, _ completion: @escaping @Sendable (ListResponse) -> Void) {
        guard !isStopped else { return completion(.failure(.stopped)) }
        lastRequest += 1
        listings[lastRequest] = completion
        handle(.list(request, request: lastRequest))
        finishBatch()
    }

    private func expire() {
        timer.cancel()
        let now = readClock()
        calls.expire(at: now).forEach { apply($0) }
        if machine.nextDeadline.map({ $0 <= now }) ?? false { machine.expire(at: now, into: &effects) }
        carryOutEffects(at: now)
        queries.expire(at: now)
        channels.expire(at: now)
        finishBatch()
    }
}
