import Causality
import ClusterMessages
import Consensus
import Coordinator
import Gossip
import KeyQueries
import NodeControl
import NodeRequests
import RPCFraming
import ReplicaSync
import Ring
import RowGroups
import StateMachines
import Storage

/// A whole node in one thread, for the simulator and for tests: a control plane, request shards and an object store. A
/// server runs `NodeServer` of `NodeRuntime` instead.
///
/// The state machines and codecs are the same. What a server does on several threads happens here in an order that
/// depends only on the events, so that a run can be replayed:
///
/// ```
///   network ──► frames, datagrams ──► control plane ◄───── views, transfers ────► shards ◄── requests ── clients
///                                          │                                        │
///                                          └──────► tasks ──► store ◄── operations ─┘
///                                                               ▲
///                                                            commit()
/// ```
/// - All effects of an event are executed before the next event: those for other parts of the node in FIFO order, as
///   internal events, and all others by the driver, through `effects`. A shard gets its internal events in batches.
/// - An operation joins the store's batch at once. It is acknowledged by ``commit(at:into:)``, which stores the batch.
///   To simulate a crash before the sync, drop the node without a commit.
/// - ``commit(at:into:)`` also reads whole partitions for transfers, after it has stored all earlier operations.
///
/// Use a node from one thread at a time. It reads no clock: each event comes with its time, and the driver sets
/// ``wall``.
package final class SingleThreadedNode: StateMachine {
    /// The ID of the node.
    package let id: NodeID
    /// The time of the node's own wall clock, in milliseconds since 1970. The driver sets it before each event.
    package var wall: UInt64 = 0
    /// The cluster's time at the last event, in milliseconds since 1970. Timestamps and expiry use it.
    package var time: UInt64 { commonTime.wall }
    /// The same, and how far the node can vouch for it.
    package var commonTime: CommonTime { storage.time }
    /// The time of the last event.
    private(set) var now = Instant.zero

    let configuration: NodeConfiguration
    let identity: IdentityFile
    let membershipFile: MembershipFile
    let engine: any StorageEngine
    package let store: ObjectStore
    let storage: HostedStore
    let control: ControlPlane
    var controlEffects = Effects<ControlEffect>()
    let queries: HostedQueries
    /// The groups, if the driver has set them before the first event.
    package var groups: HostedGroups?
    var shards: [RequestShard]
    private(set) var bundles: HostedBundles?
    var shardEffects = Effects<RequestEffect>()
    /// The internal events that wait, and those that are being handled.
    var inbox = Effects<InternalEvent>()
    var turns = Effects<InternalEvent>(capacity: 1)
    /// The internal events in a row that are for one shard, which gets them as a batch.
    private var batch: Effects<RequestEvent> = Effects()
    private var shardOfBatch: Int = 0
    var calls = ControlCalls()
    var acceptsWrites: Bool = false
    /// For each view that some shards do not use yet, the number of these shards.
    var adoptions: [UInt64: Int] = [:]
    var lastPublication: UInt64 = 0
    /// Chooses the reads that wait for the disk (``NodeConfiguration/slowReadRarity``).
    var generator: SeededGenerator

    /// An event from one part of the node to another.
    enum InternalEvent {
        case shard(Int, RequestEvent)
        case control(ControlEvent)
        indirect case query(QueryEvent)
        indirect case group(GroupEvent)
        indirect case search(PageSearch, call: UInt64)
        indirect case expiry(EarlyExpiry.Event)
        case storeHasForgotten(UInt64)

        var shard: Int? { if case .shard(let index, _) = self { index } else { nil } }

        static func atomic(_ shard: Int, _ event: AtomicEvent) -> InternalEvent { .shard(shard, .atomic(event)) }
    }

    /// Creates a node from its data directory, with the engine that stores its objects.
    package init(
        home: NodeHome, engine: any StorageEngine, configuration: NodeConfiguration, seed: UInt64,
        at now: Instant = .zero
    ) throws(StorageFailure) {
        let identity = home.identity.identity
        id = identity.node
        self.configuration = configuration
        generator = SeededGenerator(seed: ~seed)
        self.identity = home.identity
        self.engine = engine
        membershipFile = home.membershipFile
        store = try home.openStore(
            on: engine, durability: configuration.durability, limits: configuration.limits,
            hintLimit: configuration.hintLimit, hasSeeds: configuration.hasSeeds)
        storage = HostedStore(store, on: engine, identity: home.identity, configuration: configuration, at: now)
        control = ControlPlane(
            own: identity.node, membership: home.membership, restoredIncarnation: identity.incarnation,
            store: store.reader, configuration: configuration.control, seed: seed)
        queries = HostedQueries(QueryPlane(beside: control, store: store.reader, seed: seed, at: now))
        let view = control.view
        var shard = configuration.shard
        shard.bootID = home.membership[identity.node]?.bootID ?? seed
        shards = (0..<max(configuration.shards, 1)).map { index in
            shard.index = index
            return RequestShard(configuration: shard, view: view)
        }
        if configuration.bundlesReads { bundles = HostedBundles(of: self) }
        if configuration.acceptsLoss { try store.forgetLoss() }
        let inventory = try StoreInventory.of(store, in: home)
        inbox.emit(.control(.transfer(.inventory(inventory))))
    }

    // MARK: - State for drivers

    /// What runs the atomic operations that are programs.
    package var interpreter: ProgramInterpreter? {
        get { storage.queue.interpreter }
        set { storage.queue.interpreter = newValue }
    }

    /// The current view of the cluster.
    package var view: ClusterView { control.view }

    /// The ring's configuration and the membership, as joining nodes and peers get them.
    package var exchange: MembershipExchange {
        MembershipExchange(configuration: configuration.control.ring, membership: control.membership)
    }

    /// Whether this node has left the cluster, the others have everything that it had, and no request that began before
    /// can leave a hint.
    package var hasLeft: Bool { control.hasLeft && shards.allSatisfy { $0.writeCount == 0 } }

    /// Whether the node has compared its clock with those of a majority of the members since it started.
    package var hasComparedClocks: Bool { control.hasComparedClocks }
    /// Whether the health check fails because of the clocks.
    package var reportsClocks: Bool { control.clockProblem != nil }

    /// Returns the number of milliseconds by which a member's clock is ahead of ``time``, or `nil` if it is not known.
    package func clockOffset(of member: NodeID) -> Int64? { control.clockOffset(of: member) }

    /// Returns the newest known incarnation of a member.
    package func incarnation(of member: NodeID) -> UInt64? { control.incarnation(of: member) }

    /// Returns the status of a member according to gossip.
    package func gossipStatus(of member: NodeID) -> GossipMember.Status? { control.gossipStatus(of: member) }

    /// Returns what changes to the membership would do.
    package func plan(_ changes: [MembershipChange]) throws(MembershipPlan.Failure) -> MembershipPlan {
        try control.plan(changes)
    }

    /// Returns the plan that has the cluster balance its tables.
    package var planForTables: MembershipPlan? { try? control.plan([], balancingTables: true) }

    /// Reads the committed content of the store.
    package var reader: ObjectReader { store.reader }

    /// Returns the statistics that the node reports to others.
    package func statistics(for request: StatisticsRequest) -> NodeStatistics {
        control.statistics(of: store.reader, for: request, at: now)
    }

    /// The state of the store's damage, or `nil` if it has none.
    package var damage: DamageState? { control.damage(of: store.reader) }

    /// The removed members that go on as a cluster of their own, for which the health check fails.
    package var estrangedMembers: [NodeID] { control.estrangedMembers }

    /// The number of partitions in which the node does not vote yet.
    package var catchingUpCount: Int { control.catchingUpCount }

    /// Returns whether the node is ready for requests, as a load balancer would be told.
    package var readiness: Readiness { control.readiness(acceptsWrites: acceptsWrites, failure: store.failing) }

    /// What the node reports about itself to `toystore status`.
    package var problems: [HealthProblem] {
        control.problems(of: store.reader, acceptsWrites: acceptsWrites, failure: store.failing)
    }

    /// The statistics of the storage engine.
    package var storageStatistics: StorageStatistics { engine.statistics }

    /// The partitions with copies that this node still has to send to the owners.
    package var outboundPartitions: PartitionSet { control.outboundPartitions }

    /// The progress of this node's pulls of the partitions that it owns.
    package var inboundProgress: InboundTransfer.Progress { control.inboundProgress }

    /// The recipients for which this node has hints or marked partitions.
    package var hintRecipients: [NodeID] { control.hintRecipients }

    /// What an operator should know (``ControlPlane/notes``).
    package var notes: [String] { control.notes }

    /// The value of ``ObjectStore/rebuiltCopies``.
    package var rebuiltCopies: Int { store.rebuiltCopies }

    /// The marked partitions: those that have to be sent to an owner as a whole, because hints for it were not stored.
    package var dirtyPartitions: [DirtyPartition] { store.dirtyPartitions }

    /// The number of keys that the node has deleted before their expiry.
    package var expiredEarly: UInt64 { control.earlyExpiry?.machine.count ?? 0 }

    /// The writes that this node has applied as their coordinator during the last event.
    package var coordinatedWrites: [(object: Object, dot: Dot)] { storage.mailbox.coordinated }

    /// Whether ``commit(at:into:)`` has something to store or to read.
    package var hasUncommitted: Bool { storage.hasUncommitted }

    /// The IDs of the operations that the next commit stores, in order.
    package var uncommittedCalls: [CallID] { storage.pass?.calls ?? [] }

    /// Returns the answers to queries since the last call.
    package func takeQueryAnswers() -> [(answer: QueryAnswer, client: UInt64)] { queries.takeAnswers() }

    /// The number of requests, calls and transfers in progress; 0 if the node is idle.
    package var workCount: Int {
        shards.reduce(
            calls.count + (hasUncommitted ? 1 : 0) + control.outboundPartitions.count + control.hintRecipients.count
        ) {
            $0 + $1.workCount
        }
    }

    /// The time at which ``expire(at:into:)`` has to be called next.
    package var nextDeadline: Instant? {
        // This is on the hot path: drivers read it after every event.
        var earliest = Instant.distantFuture
        for index in shards.indices { earliest = min(earliest, shards[index].summary().nextDeadline ?? .distantFuture) }
        if let deadline = control.nextDeadline {
            earliest = min(earliest, deadline)
        }
        if let deadline = calls.nextDeadline {
            earliest = min(earliest, deadline)
        }
        earliest = min(earliest, storage.maintainsAt, queries.nextDeadline ?? .distantFuture)
        if let deadline = groups?.plane.nextDeadline { earliest = min(earliest, deadline) }
        return earliest == .distantFuture ? nil : earliest
    }

    // MARK: - Events

    func readClock(at now: Instant) {
        control.set(disk: storage.advance(to: now))
        control.set(wall: wall, at: now)
        storage.time = control.clock.commonTime(at: now)
        self.now = now
    }

    /// Stores the prepared operations as one batch, and reports the result to the shards and the control plane. Returns
    /// the failure if some of the batch may not have been stored.
    @discardableResult
    package func commit(at now: Instant, into effects: inout Effects<NodeEffect>) -> StorageFailure? {
        readClock(at: now)
        let failure = storage.commit(endedBy: endedBy(at: now), into: &inbox, &effects)
        handleInternalEvents(at: now, into: &effects)
        return failure
    }

    /// Serves a client's query. The answer is among those that ``takeQueryAnswers()`` returns, now or later.
    package func serve(_ query: KeyQuery, client: UInt64, at now: Instant, into effects: inout Effects<NodeEffect>) {
        readClock(at: now)
        inbox.emit(.query(.requested(query, client: client)))
        handleInternalEvents(at: now, into: &effects)
    }

    func begin(_ request: KeyRequest, client: UInt64, at now: Instant, into effects: inout Effects<NodeEffect>) {
        let event: RequestEvent = .request(request.withFixedExpiry(at: commonTime), from: .client(client))
        deliver(toShard: Int(client % UInt64(shards.count)), event, at: now, into: &effects)
    }

    /// Handles an event and all internal events that result from it.
    package func receive(_ event: consuming NodeEvent, at now: Instant, into effects: inout Effects<NodeEffect>) {
        readClock(at: now)
        switch consume event {
        case .start(let seeds):
            storage.scheduleMaintenance()
            // This has to precede the inventory, an internal event that waits since `init`.
            control.receive(.start(seeds: seeds), at: now, into: &controlEffects)
            executeControlEffects(at: now, into: &effects)
        case .request(let request, let client):
            begin(request, client: client, at: now, into: &effects)
        case .list(let request, let client):
            inbox.emit(.control(.list(request, request: client)))
        case .datagram(let bytes, let address):
            handle(bytes, from: address, at: now, into: &effects)
        case .asked(let frame, let node, let connection):
            handle(frame, of: node, over: connection, at: now, into: &effects)
        case .answered(let frame, let node, let lane):
            handle(answer: frame, of: node, lane: lane, at: now, into: &effects)
        case .pushPullAnswered(let frame):
            handlePushPull(answer: frame, into: &effects)
        case .notSent(let frame, let node, let lane):
            if frame.kind == .member {
                inbox.emit(.query(.notSent(requestID: frame.requestID)))
            } else if frame.kind == .group {
                groups?.post(.lost(node))
            } else if frame.kind == .reads {
                bundles?.notSent(frame, shard: lane)
            } else if frame.kind == .consensus {
                inbox.emit(.atomic(lane, .answered(CallID(rawValue: frame.requestID), .abstains)))
            } else if lane < shards.count {
                deliver(toShard: lane, .notSent(CallID(rawValue: frame.requestID)), at: now, into: &effects)
            } else if let outcome = calls.notSent(frame.requestID) {
                handle(outcome)
            }
        case .reached(let node, let lane):
            for index in shards.indices where lane == nil || lane == index {
                inbox.emit(.shard(index, .reached(node)))
            }
            if lane == nil || lane == shards.count {
                inbox.emit(.control(.reached(node)))
            }
        case .lost(let node, let lane):
            for index in shards.indices where lane == nil || lane == index {
                inbox.emit(.shard(index, .lost(node)))
            }
            if lane == nil || lane == shards.count {
                calls.lost(node).forEach { handle($0) }
                inbox.emit(.control(.lost(node)))
                inbox.emit(.query(.lost(node)))
            }
            if lane == nil || lane == HostedGroups.lane { groups?.post(.lost(node)) }
        case .contacted(let node):
            inbox.emit(.control(.contacted(by: node)))
        case .commit(let order, let request):
            inbox.emit(.control(.commit(order, request: request)))
        case .repair(let command):
            inbox.emit(.control(.repair(command)))
        case .finish(let task):
            perform(task.work, at: now, into: &effects)
        }
        handleInternalEvents(at: now, into: &effects)
    }

    /// Carries out an operator's word about lost data.
    package func handle(loss action: StoreLoss.Action, at now: Instant, into effects: inout Effects<NodeEffect>) {
        readClock(at: now)
        if control.handle(loss: action, of: store.reader, at: now, into: &controlEffects).dropsKeys {
            store.dropDamagedKeys(limit: StoreLoss.keyLimit)
            if !store.isBatchEmpty { storage.submit(.commitOnly, .transfer(.inbound, .ignored), into: &inbox) }
        }
        executeControlEffects(at: now, into: &effects)
        handleInternalEvents(at: now, into: &effects)
    }

    /// Begins to move the cluster to a later role.
    package func advance(to role: ClusterRole, at now: Instant, into effects: inout Effects<NodeEffect>) {
        readClock(at: now)
        control.advance(to: role, at: now, into: &controlEffects)
        executeControlEffects(at: now, into: &effects)
        handleInternalEvents(at: now, into: &effects)
    }

    /// Handles all deadlines up to `now`.
    package func expire(at now: Instant, into effects: inout Effects<NodeEffect>) {
        readClock(at: now)
        calls.expire(at: now).forEach { handle($0) }
        if storage.maintainsAt <= now { storage.maintain(endedBy: endedBy(at: now), into: &inbox, &effects) }
        control.expire(at: now, into: &controlEffects)
        executeControlEffects(at: now, into: &effects)
        queries.expire(in: self, into: &effects)
        groups?.expire(at: now, into: &effects)
        for index in shards.indices {
            shards[index].expire(at: now, into: &shardEffects)
            executeShardEffects(index, into: &effects)
        }
        handleInternalEvents(at: now, into: &effects)
    }

    /// Compacts the log by reading about `budget` bytes. Call it again while the result's
    /// ``CompactionProgress/hasMore`` is `true`.
    @discardableResult
    package func compact(budget: Int, at now: Instant) throws(StorageFailure) -> CompactionProgress {
        let progress = try engine.compactStep(budget: budget, endedBy: endedBy(at: now))
        let damage = engine.takeDamage()
        store.restoreGeneration(damagedIn: damage)
        let damaged = PartitionSet(damagedIn: damage, of: configuration.control.ring)
        if !damaged.isEmpty {
            inbox.emit(.control(.transfer(.damaged(damaged))))
        }
        return progress
    }

    /// Returns the time up to which values have certainly expired, in seconds since 1970, or 0 if it is not known.
    func endedBy(at now: Instant) -> UInt32 {
        UInt32(clamping: (control.clock.certainTime(at: now) ?? 0) / 1000)
    }

    /// Makes other nodes choose another coordinator for their writes from now on.
    package func beginStop() {
        for index in shards.indices { shards[index].isStopping = true }
    }

    /// Returns the last frame for an inbound connection of a node that stops, if it has one.
    package func farewell(over connection: UInt32, at now: Instant) -> Frame? {
        shards[Int(connection) % shards.count].farewell(at: now).map { response in
            var payload: ByteBuffer = ByteBuffer()
            response.encode(into: &payload)
            return Frame(
                header: FrameHeader(kind: .replica, flags: .reply, requestID: FrameHeader.farewellID), payload: payload)
        }
    }

    /// Stops the node cleanly: makes everything durable and closes the engine. Do not use the node afterwards.
    package func close() throws(StorageFailure) {
        try store.commit()
        try engine.close()
    }

    // MARK: - Internal events

    /// Passes an event to a shard. Does so at once if no internal event waits, because it is expensive to queue an
    /// event.
    func deliver(
        toShard index: Int, _ event: consuming RequestEvent, at now: Instant, into effects: inout Effects<NodeEffect>
    ) {
        guard inbox.isEmpty else {
            inbox.emit(.shard(index, event))
            return
        }
        shards[index].receive(event, at: now, into: &shardEffects)
        executeShardEffects(index, into: &effects)
    }

    /// Handles internal events until none is left.
    func handleInternalEvents(at now: Instant, into effects: inout Effects<NodeEffect>) {
        while !inbox.isEmpty || configuration.isAsynchronous && prepareWaiting() {
            // Events that result from these are handled after all of them.
            swap(&inbox, &turns)
            turns.drain { handle($0, at: now, into: &effects) }
            endBatch(at: now, into: &effects)
        }
    }

    private func endBatch(at now: Instant, into effects: inout Effects<NodeEffect>) {
        guard !batch.isEmpty else { return }
        shards[shardOfBatch].receive(all: &batch, at: now, into: &shardEffects)
        executeShardEffects(shardOfBatch, into: &effects)
    }

    /// Prepares the waiting operations together, and returns whether this caused internal events.
    private func prepareWaiting() -> Bool {
        storage.prepareOperations(into: &inbox)
        return !inbox.isEmpty
    }

    private func handle(
        _ event: consuming InternalEvent, at now: Instant, into effects: inout Effects<NodeEffect>
    ) {
        if event.shard != shardOfBatch { endBatch(at: now, into: &effects) }
        switch consume event {
        case .shard(let index, let event):
            if case .loaded = event { shards[index].note(forgettings: store.reader.forgettings, into: &shardEffects) }
            shardOfBatch = index
            batch.emit(event)
        case .query(let event):
            queries.handle(event, in: self, into: &effects)
        case .group(let event):
            groups?.handle(event, at: now, into: &effects)
        case .search(let search, let call):
            groups?.searches.begin(search, for: call, at: now, into: &effects)
        case .expiry(let event):
            control.receive(expiry: event, at: now, into: &controlEffects)
            executeControlEffects(at: now, into: &effects)
        case .storeHasForgotten(let count):
            control.storeHasForgotten(count, at: now, into: &controlEffects)
            executeControlEffects(at: now, into: &effects)
        case .control(let event):
            control.receive(event, at: now, into: &controlEffects)
            executeControlEffects(at: now, into: &effects)
        }
    }
}
