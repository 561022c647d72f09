import Causality
import Coordinator
import Hashing
import PlantedBugs
import Ring
import StateMachines
import Storage

/// The requests of one event loop: those of clients, and those that other nodes send to this one as a replica.
///
/// The shard passes each event to the part that has its request. Nothing here blocks, and shards share only the
/// immutable view.
///
/// | part | requests | kept |
/// |---|---|---|
/// | `Gets` | reads of this node's clients | until every replica that was asked has answered, or soon after the reply |
/// | `Confirmations` | reads on their short path | until the reply, or the end of the get that has taken over |
/// | `Puts` | writes that this node coordinates | until every replica has answered |
/// | `Forwards` | writes of this node's clients that another node coordinates | until that has answered |
/// | `Replica` | reads and copies of other nodes | until the local store has completed them |
/// | `AtomicRequests` | atomic operations that this node coordinates or votes on | until their proposer or the store has responded |
///
/// The parts do not call each other, except that a confirmation hands its read to the gets. They leave a `Referral`
/// in their `ShardContext`.
///
/// If a replica has a different view of the partition (`differentView`), the control plane exchanges memberships with
/// it. The request restarts when a new view arrives, and keeps its deadline. If its client has the reply
/// already, it does not restart, and may stay in its table until that deadline.
package struct RequestShard: StateMachine {
    private let configuration: ShardConfiguration
    /// The cluster as the shard sees it now.
    package private(set) var view: ClusterView
    private var down: DownNodes = DownNodes()
    private var busyReporter: BusyReporter = BusyReporter()
    private(set) var gets: Gets
    private var confirmations: Confirmations
    private var puts: Puts
    private var forwards: Forwards
    /// The writes that wait while their key gets another coordinator (``Distances/Change``).
    private var paused: WorkTable<ReceivedPut>
    private var replica: Replica
    private var atomics: AtomicRequests
    /// See ``ShardContext/forgettings``.
    var forgettings: UInt64 = 0
    /// Whether the node is stopping, and so leaves the coordination of new writes to others.
    package var isStopping: Bool = false

    /// Creates a shard with its first view of the cluster.
    package init(configuration: ShardConfiguration, view: ClusterView) {
        self.configuration = configuration
        self.view = view
        gets = Gets(configuration: configuration)
        confirmations = Confirmations(capacity: configuration.requestLimit)
        puts = Puts(capacity: configuration.requestLimit)
        forwards = Forwards(capacity: configuration.requestLimit)
        paused = WorkTable(capacity: configuration.requestLimit)
        replica = Replica(capacity: configuration.replicaLimit)
        atomics = AtomicRequests(configuration: configuration)
    }

    // MARK: - State for drivers

    /// The number of requests in progress.
    package var workCount: Int {
        gets.count + confirmations.count + forwards.count + paused.count + writeCount
    }

    /// The number of requests in progress that can leave a copy or a hint in this node's store.
    package var writeCount: Int { puts.count + replica.count + atomics.count }

    /// The time at which ``expire(at:into:)`` has to be called next. O(1).
    package var nextDeadline: Instant? {
        var next: Instant?
        func include(_ alarm: Instant?) {
            if let alarm { next = min(alarm, next ?? alarm) }
        }
        include(gets.nextAlarm)
        include(confirmations.nextAlarm)
        include(puts.nextAlarm)
        include(forwards.nextAlarm)
        include(paused.nextAlarm)
        include(atomics.nextAlarm)
        return next
    }

    /// Returns what a driver reads after each turn. It has the access of a change, because any other access through a
    /// class would copy the shard, which is large.
    package mutating func summary() -> (workCount: Int, nextDeadline: Instant?) { (workCount, nextDeadline) }

    /// Returns the sender of the request for which the shard has made a call, or `nil` if that request is over or is
    /// one that this node serves as a replica. O(1).
    package func caller(of call: CallID) -> Caller? {
        switch call.table {
        case .gets: gets.caller(of: call.slot)
        case .puts: puts.caller(of: call.slot)
        case .forwards: forwards.caller(of: call.slot)
        case .confirmations: confirmations.caller(of: call.slot)
        case .served, nil: nil
        }
    }

    /// Returns the last response of a stopping node, whose ID is ``CallID/farewell``, or `nil` if it has none yet.
    ///
    /// A stopping node rejects further writes, and answers those that it has. Others may still be on their way when it
    /// closes its connections. So its last response on each says that it has applied none that it has not answered,
    /// like `GOAWAY` in HTTP/2, and their senders choose another coordinator.
    package func farewell(at now: Instant) -> PeerResponse? {
        let owesOutcome: Bool = puts.owesPeer || atomics.owesPeer
        guard isStopping, !owesOutcome || PlantedBug.farewellComesTooEarly.isPlanted else { return nil }
        return .farewell(NodeTime(bootID: configuration.bootID, instant: now))
    }

    // MARK: - Events

    /// Takes the store's `forgettings`, from after a read and before its ``RequestEvent/loaded(_:_:)``.
    package mutating func note(forgettings count: UInt64?, into effects: inout Effects<RequestEffect>) {
        if let count, count != forgettings { effects.emit(.atomic(.storeHasForgotten(count))) }
        forgettings = count ?? .max
    }

    /// Handles an event in O(replicas). A lost connection or a new view takes O(requests in progress).
    package mutating func receive(
        _ event: consuming RequestEvent, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        var context: ShardContext = open(effects, at: now)
        handle(event, &context)
        effects = close(context)
    }

    /// Takes all events of a batch, and handles them as if each were received at the same time.
    package mutating func receive(
        all events: inout Effects<RequestEvent>, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        var context: ShardContext = open(effects, at: now)
        events.drain { handle($0, &context) }
        effects = close(context)
    }

    private mutating func handle(_ event: consuming RequestEvent, _ context: inout ShardContext) {
        switch consume event {
        case .request(let request, let caller):
            serve(request, of: caller, &context)
        case .replicaRequest(let request, let caller):
            if let assignment = replica.serve(request, of: caller, &context) { coordinate(assignment, &context) }
        case .replicaResponse(let call, let response):
            answered(call, response, &context)
        case .notSent(let call):
            notSent(call, &context)
        case .reached(let node):
            down.remove(node)
            context.down = down
            forwards.reached(node)
        case .lost(let node):
            // Requests do not use the node until it is connected again, or a new view arrives.
            down.insert(node)
            context.down = down
            puts.doubt.noteDisturbance(at: context.now)
            failCalls(to: { $0.position(of: node).map { PositionSet($0) } ?? [] }, &context)
        case .loaded(let call, let result):
            loaded(call, result, &context)
        case .matched(let call) where call.table == .confirmations:
            confirmations.handle(.matched, of: call, &gets, &context)
        case .matched(let call):
            replica.matched(call.slot, &context)
        case .prepared(let call, let operation):
            prepared(call, operation, &context)
        case .committed(let call, let failure):
            committed(call, failure, &context)
        case .viewChanged(let next):
            puts.doubt.leave(view, at: context.now)
            (view, down) = (next, DownNodes())
            (context.view, context.down) = (view, down)
            adoptView(&context)
        case .atomic(let event):
            atomics.handle(event, &context)
        }
        if !context.referrals.isEmpty { followReferrals(&context) }
    }

    /// Handles the alarms that are due: ends requests at their deadline, hedges slow reads, uses fallbacks for replicas
    /// that have not answered, and restarts requests after a disagreement.
    package mutating func expire(at now: Instant, into effects: inout Effects<RequestEffect>) {
        var context: ShardContext = open(effects, at: now)
        confirmations.expire(&gets, &context)
        gets.expire(&context)
        followReferrals(&context)
        puts.expire(&context)
        forwards.expire(&context)
        while let slot = paused.popAlarm(at: now) {
            if let put = paused.remove(slot) { route(put, &context) }
        }
        atomics.expire(&context)
        followReferrals(&context)
        effects = close(context)
    }

    private func open(_ effects: consuming Effects<RequestEffect>, at now: Instant) -> ShardContext {
        ShardContext(
            configuration: configuration, view: view, down: down, now: now, forgettings: forgettings,
            isStopping: isStopping, busyReporter: busyReporter, effects: effects)
    }

    private mutating func close(_ context: consuming ShardContext) -> Effects<RequestEffect> {
        busyReporter = context.busyReporter
        return context.effects
    }

    // MARK: - The beginning of a request

    private mutating func serve(_ request: consuming KeyRequest, of caller: Caller, _ context: inout ShardContext) {
        let now: Instant = context.now
        switch consume request {
        case .get(var get):
            guard context.admit(get.key, of: caller) else { return }
            if configuration.read == .local { get.options.readLocallyByDefault() }
            let deadline: Instant = context.deadline(after: get.options.timeout)
            begin(Read(consume get, for: .caller(caller), began: now, deadline: deadline), &context)
        case .put(var put):
            guard context.admit(put.key, of: caller) else { return }
            if configuration.write == .local { put.options.writeLocallyByDefault() }
            let deadline: Instant = context.deadline(after: put.options.timeout)
            route(ReceivedPut(.plain(put), of: caller, under: view, began: now, deadline: deadline), &context)
        case .atomic(let command):
            guard context.admit(command.key, of: caller) else { return }
            let deadline: Instant = context.deadline(after: command.timeout)
            guard command.operation.needsVote else {
                return route(
                    ReceivedPut(.atomic(command), of: caller, under: view, began: now, deadline: deadline), &context)
            }
            // The read prefers the replicas that cannot have forgotten a vote.
            var get: GetRequest = GetRequest(key: command.key)
            (get.options.readsLocally, get.isStrictForRegisters) = (configuration.read == .local, true)
            begin(
                Read(get, for: .callerUnlessVoted(caller, command.operation), began: now, deadline: deadline), &context)
        }
    }

    private mutating func begin(_ read: consuming Read, _ context: inout ShardContext) {
        if let loss = view.loss(of: read.request.key) { return read.recipient.fail(with: loss, &context) }
        let token: Token = view.ring.tokenSpace.token(of: read.request.key)
        let plan: ReplicaPlan = context.plan(for: token, isLocal: read.request.options.readsLocally)
        if !plan.map.owners.isEmpty, let flaw = read.request.options.flawOfRead(owners: plan.map.owners.count) {
            return read.recipient.fail(with: flaw, &context)
        }
        if let holders = confirmations.holders(for: read, under: plan, &gets, context) {
            confirmations.begin(read, token: token, under: plan, at: holders, hedge: gets.hedge.delay, &context)
        } else {
            gets.begin(read, token: token, under: plan, &context)
        }
    }

    /// Chooses the coordinator of a write, and passes the write to it.
    private mutating func route(_ put: ReceivedPut, _ context: inout ShardContext) {
        if let loss = view.loss(of: put.request.key) { return context.fail(put, with: loss) }
        var plan: ReplicaPlan = context.plan(for: put)
        if let failure = put.refusal(under: plan, configuration) { return context.fail(put, with: failure) }
        if let end = MemberRanking.endOfPause(for: put, under: plan, at: context.now),
            paused.insert(put, alarm: end) != nil
        {
            return
        }
        guard var chosen = forwards.coordinator(of: &plan, besides: [], isSloppy: put.options.sloppy, context) else {
            if PlantedBug.tooFewNodesAreWaitedFor.isPlanted { return }
            return context.fail(put, with: put.lackOfOwners(in: plan, configuration))
        }
        if PlantedBug.receivingOwnerCoordinates.isPlanted, put.replacesUnseen { chosen = plan.ownPosition ?? chosen }
        if PlantedBug.sitesShareFirstOwner.isPlanted, plan.isLocal, plan.distantHolders.contains(0) { chosen = 0 }
        if plan.node(at: chosen) == view.own {
            coordinate(Assignment(put: put, plan: plan, own: chosen), &context)
        } else {
            forwards.begin(put, under: plan, to: chosen, &context)
        }
    }

    private mutating func coordinate(_ assignment: Assignment, _ context: inout ShardContext) {
        switch assignment.put.request {
        case .plain: puts.begin(assignment, &context)
        case .atomic(let command): atomics.submit(command.operation, assignment, &context)
        }
    }

    private mutating func followReferrals(_ context: inout ShardContext) {
        while !context.referrals.isEmpty {
            for referral in exchange(&context.referrals, with: []) { follow(referral, &context) }
        }
    }

    private mutating func follow(_ referral: Referral, _ context: inout ShardContext) {
        switch referral {
        case .route(let put): route(put, &context)
        case .coordinate(let assignment): coordinate(assignment, &context)
        case .coordinateElsewhere(let assignment, let failure): forwards.begin(after: assignment, failure, &context)
        case .read(let read): begin(read, &context)
        case .informed(let slot, let result): puts.store(slot, after: result, &context)
        case .recovered(let slot, let object, let failure): puts.retry(slot, with: object, failure, &context)
        case .notRecovered(let slot, let failure): puts.abandon(slot, with: failure, &context)
        }
    }

    // MARK: - Calls, whose IDs tell their parts

    private mutating func answered(_ call: CallID, _ response: PeerResponse, _ context: inout ShardContext) {
        switch call.table {
        case .gets: gets.answered(call, response, &context)
        case .confirmations: confirmations.handle(.answered(response), of: call, &gets, &context)
        case .puts: puts.answered(call, response, &context)
        case .forwards: forwards.answered(call, response, &context)
        case .served, nil:
            if call == .farewell, case .farewell(let time) = response { forwards.coordinatorStops(time, &context) }
        }
    }

    private mutating func notSent(_ call: CallID, _ context: inout ShardContext) {
        switch call.table {
        case .gets: gets.failed(call, &context)
        case .confirmations: confirmations.handle(.lost, of: call, &gets, &context)
        case .puts: puts.failed(call, &context)
        case .forwards: forwards.notSent(call, &context)
        case .served, nil: break
        }
    }

    private mutating func loaded(
        _ call: CallID, _ result: Result<Object?, StorageFailure>, _ context: inout ShardContext
    ) {
        switch call.table {
        case .gets: gets.loaded(call, result, &context)
        case .confirmations: confirmations.handle(.loaded(result), of: call, &gets, &context)
        case .served: replica.loaded(call.slot, result, &context)
        case .puts, .forwards, nil: break
        }
    }

    private mutating func prepared(_ call: CallID, _ operation: PreparedOperation, _ context: inout ShardContext) {
        if case .partitionDirtied(let partition) = operation {
            return context.emit(.transferNeeded(.partitionDirtied(partition)))
        }
        switch call.table {
        case .puts: puts.prepared(call, operation, &context)
        case .served: replica.prepared(call.slot, operation, &context)
        case .gets: if case .refused = operation { gets.writeBackRejected(call, &context) }
        case .forwards, .confirmations, nil: break
        }
    }

    private mutating func committed(_ call: CallID, _ failure: StorageFailure?, _ context: inout ShardContext) {
        switch call.table {
        case .puts: puts.committed(call, failure, &context)
        case .served: replica.committed(call.slot, failure, &context)
        case .gets: gets.committed(call, failure, &context)
        case .forwards, .confirmations, nil: break
        }
    }

    /// Restarts the requests that met a different view, and stops waiting for members that can no longer be reached.
    private mutating func adoptView(_ context: inout ShardContext) {
        gets.restartStale(&context)
        puts.restartStale(&context)
        forwards.adoptView(&context)
        atomics.adoptView(context)
        followReferrals(&context)
        failCalls(to: { [view] plan in plan.positions { !view.isReachable($0) } }, &context)
    }

    /// Fails the outstanding calls of each request to the members that `lost` returns for its plan.
    private mutating func failCalls(to lost: (ReplicaPlan) -> PositionSet, _ context: inout ShardContext) {
        gets.failCalls(to: lost, &context)
        confirmations.failCalls(to: lost, &gets, &context)
        puts.failCalls(to: lost, &context)
        forwards.failCalls(to: lost, &context)
        atomics.failCalls(&context)
    }
}
