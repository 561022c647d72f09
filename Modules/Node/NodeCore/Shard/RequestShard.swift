import Causality
import Coordinator
import Hashing
import PlantedBugs
import Ring
public import StateMachines
import Storage

/// The requests of one event loop: those of clients, and those that other nodes send to this one as a replica.
///
/// Each request in progress is an entry in a table. Its coordination (``GetCoordination``, ``PutCoordination``) uses
/// positions of replicas. The shard translates them to nodes, sends the calls to these nodes or to the local store, and
/// passes the answers back. Nothing here blocks, and shards share only the immutable view.
///
/// | table | requests | removed |
/// |---|---|---|
/// | gets | reads of this node's clients | once every replica that was asked has answered, soon after the reply, or at the deadline |
/// | confirmations | reads on their short path | with the reply, or after the get that has taken over |
/// | puts | writes that this node coordinates | once every replica has answered, or at the deadline |
/// | forwards | writes of this node's clients that another node coordinates | once it has answered, or at the deadline |
/// | served | reads and copies of other nodes, for which this node is a replica | once the local store has completed them |
/// | submitted | atomic operations that this node coordinates | once the proposer of the key has responded |
///
/// A put passes the files `+Put`, then `+Forward` and `+ForwardReplies` if another node coordinates it, and `+PutSteps`
/// and `+PutReplicas`. A get passes `+Confirm`, or `+Get` and `+GetSteps`. The other replicas are in `+Replica`.
///
/// If a replica has a different view of the partition (`differentView`), the control plane exchanges memberships with
/// it. The request restarts when a new view arrives, and keeps its deadline. If its client has the reply
/// already, it does not restart, and may stay in its table until that deadline.
public struct RequestShard {
    let configuration: ShardConfiguration
    /// The cluster as the shard sees it now.
    public internal(set) var view: ClusterView
    var down = DownNodes()
    var clocks = CoordinatorClocks()
    var hedge: HedgeDelay
    var partner: ReadPartner = ReadPartner()
    var busyReporter: BusyReporter = BusyReporter()
    var gets: WorkTable<GetWork>
    var confirmations: WorkTable<Confirmation>
    var recentHeads: RecentHeads = RecentHeads()
    var orderedKeys: OrderedKeys = OrderedKeys()
    var puts: WorkTable<PutWork>
    var forwards: WorkTable<ForwardWork>
    var served: SlotTable<ServedWork>
    var submitted: SlotTable<SubmittedWork>
    var proposers: Proposers
    var acceptor: Acceptor
    /// The store's count at its last read. If the view's is lower, the copy is unvouched.
    var forgettings: UInt64 = 0
    /// Whether the node is stopping, and so leaves the coordination of new writes to others.
    package var isStopping: Bool = false

    /// Creates a shard with its first view of the cluster.
    public init(configuration: ShardConfiguration, view: ClusterView) {
        self.configuration = configuration
        self.view = view
        hedge = HedgeDelay(within: configuration.hedgeDelay)
        gets = WorkTable(capacity: configuration.requestLimit)
        confirmations = WorkTable(capacity: configuration.requestLimit)
        puts = WorkTable(capacity: configuration.requestLimit)
        forwards = WorkTable(capacity: configuration.requestLimit)
        served = SlotTable(capacity: min(configuration.replicaLimit, CallID.slotLimit))
        submitted = SlotTable(capacity: configuration.requestLimit)
        proposers = Proposers(configuration: configuration)
        acceptor = Acceptor(capacity: configuration.replicaLimit)
    }

    /// The number of requests in progress.
    public var workCount: Int { gets.count + confirmations.count + forwards.count + writeCount }

    /// The number of requests in progress that can leave a copy or a hint in this node's store.
    public var writeCount: Int { puts.count + served.count + submitted.count + proposers.count + acceptor.count }

    /// The time at which ``expire(at:into:)`` has to be called next. O(1).
    public var nextDeadline: Instant? {
        var next = gets.nextAlarm
        if let alarm = confirmations.nextAlarm, next.map({ alarm < $0 }) ?? true {
            next = alarm
        }
        if let alarm = puts.nextAlarm, next.map({ alarm < $0 }) ?? true {
            next = alarm
        }
        if let alarm = forwards.nextAlarm, next.map({ alarm < $0 }) ?? true {
            next = alarm
        }
        if let alarm = proposers.nextAlarm, next.map({ alarm < $0 }) ?? true {
            next = alarm
        }
        return next
    }

    /// Handles an event in O(replicas). A lost connection or a new view takes O(requests in progress).
    package mutating func handle(
        _ event: consuming RequestEvent, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        switch consume event {
        case .request(let request, let caller):
            serveClient(request, from: caller, at: now, into: &effects)
        case .replicaRequest(let request, let caller):
            servePeer(request, for: caller, at: now, into: &effects)
        case .replicaResponse(let call, let response):
            answered(call, response, at: now, into: &effects)
        case .notSent(let call):
            notSent(call, at: now, into: &effects)
        case .reached(let node):
            down.remove(node)
            clocks.markResponsive(node)
        case .lost(let node):
            lost(node, at: now, into: &effects)
        case .loaded(let call, let result):
            loaded(call, result, at: now, into: &effects)
        case .matched(let call):
            if call.table == .confirmations { return confirm(.matched, of: call, at: now, into: &effects) }
            if let work = served.remove(call.slot) { effects.emit(.answerPeer(.same, to: work.caller)) }
        case .prepared(let call, let operation):
            prepared(call, operation, at: now, into: &effects)
        case .committed(let call, let failure):
            committed(call, failure, at: now, into: &effects)
        case .viewChanged(let view):
            change(to: view, at: now, into: &effects)
        case .atomic(let event):
            handle(atomic: event, at: now, into: &effects)
        }
    }

    /// Handles the alarms that are due: ends requests at their deadline, hedges slow reads, uses fallbacks for replicas
    /// that have not answered, and restarts requests after a disagreement.
    package mutating func handleAlarms(at now: Instant, into effects: inout Effects<RequestEffect>) {
        while let slot = confirmations.popAlarm(at: now) {
            expireConfirmation(slot, at: now, into: &effects)
        }
        while let slot = gets.popAlarm(at: now) {
            expireGet(slot, at: now, into: &effects)
        }
        while let slot = puts.popAlarm(at: now) {
            expirePut(slot, at: now, into: &effects)
        }
        while let slot = forwards.popAlarm(at: now) {
            expireForward(slot, at: now, into: &effects)
        }
        if let alarm = proposers.nextAlarm, alarm <= now { propose(at: now, into: &effects) { $0.expire(&$1) } }
    }

    /// Begins a request of a client. (``servePeer(_:for:at:into:)`` handles the requests of other nodes.)
    private mutating func serveClient(
        _ request: KeyRequest, from caller: Caller, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        guard (1...RequestLimits.keyBytes).contains(request.key.readableBytes) else {
            let failure: KeyFailure =
                request.key.readableBytes == 0
                ? .invalid("the key is empty") : .tooLarge(limit: RequestLimits.keyBytes)
            effects.emit(.reply(.failed(failure), to: caller))
            return
        }
        let timeout = min(max(request.timeout ?? configuration.timeout, 1_000_000), configuration.timeoutLimit)
        let deadline = now.advanced(byNanoseconds: timeout)
        switch request {
        case .get(let get):
            beginGet(get, for: .caller(caller), began: now, deadline: deadline, at: now, into: &effects)
        case .put(let put):
            beginPut(.plain(put), from: caller, began: now, deadline: deadline, at: now, into: &effects)
        case .atomic(let command) where command.operation.givesWay != .never:
            begin(givingWay: command, from: caller, deadline: deadline, at: now, into: &effects)
        case .atomic(let command):
            beginPut(.atomic(command), from: caller, began: now, deadline: deadline, at: now, into: &effects)
        }
    }

    /// Handles another node's answer to a call. The call's ID tells which request made the call.
    private mutating func answered(
        _ call: CallID, _ response: PeerResponse, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        switch call.table {
        case .gets: replicaAnsweredGet(call, response, at: now, into: &effects)
        case .confirmations: confirm(.answered(response), of: call, at: now, into: &effects)
        case .puts: replicaAnsweredPut(call, response, at: now, into: &effects)
        case .forwards: forwardAnswered(call, response, at: now, into: &effects)
        case .served, nil:
            if call == .farewell, case .farewell(let time) = response {
                coordinatorStops(time, at: now, into: &effects)
            }
        }
    }

    private mutating func notSent(_ call: CallID, at now: Instant, into effects: inout Effects<RequestEffect>) {
        switch call.table {
        case .gets: replicaFailedGet(call.slot, call.position, at: now, into: &effects)
        case .confirmations: confirm(.lost, of: call, at: now, into: &effects)
        case .puts: replicaFailedPut(call.slot, call.position, at: now, into: &effects)
        case .forwards: forwardNotSent(call.slot, call.position, at: now, into: &effects)
        case .served, nil: break
        }
    }

    private mutating func loaded(
        _ call: CallID, _ result: Result<Object?, StorageFailure>, at now: Instant,
        into effects: inout Effects<RequestEffect>
    ) {
        switch call.table {
        case .gets:
            loadedForGet(call, result, at: now, into: &effects)
        case .confirmations:
            confirm(.loaded(result), of: call, at: now, into: &effects)
        case .served:
            loadedForPeer(call.slot, result, into: &effects)
        case .puts, .forwards, nil:
            break
        }
    }

    private mutating func prepared(
        _ call: CallID, _ operation: PreparedOperation, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        if case .partitionDirtied(let dirtyPartition) = operation {
            effects.emit(.transferNeeded(.partitionDirtied(dirtyPartition)))
            return
        }
        switch call.table {
        case .puts: putPrepared(call, operation, at: now, into: &effects)
        case .served: preparedForPeer(call.slot, operation, into: &effects)
        case .gets:
            if case .refused = operation {
                writeBackRejected(call, at: now, into: &effects)
            }
        case .forwards, .confirmations, nil: break
        }
    }

    private mutating func committed(
        _ call: CallID, _ failure: StorageFailure?, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        switch call.table {
        case .puts: putCommitted(call, failure, at: now, into: &effects)
        case .served: committedForPeer(call.slot, failure, at: now, into: &effects)
        case .gets: writeBackCommitted(call, failure, at: now, into: &effects)
        case .forwards, .confirmations, nil: break
        }
    }

    /// Handles a lost connection: outstanding calls to the node have failed, and requests do not use it until it is
    /// connected again or a new view arrives.
    private mutating func lost(_ node: NodeID, at now: Instant, into effects: inout Effects<RequestEffect>) {
        down.insert(node)
        failCalls({ $0.position(of: node).map { [$0] } ?? [] }, at: now, into: &effects)
    }

    private mutating func change(
        to view: ClusterView, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        self.view = view
        down = DownNodes()
        clocks.keep { view.ring.index(of: $0) != nil }
        restartStaleRequests(at: now, into: &effects)
        // Do not wait for members that can no longer be reached.
        failCalls(
            { plan in
                (plan.map.replicas | plan.map.fallbacks).filter { position in
                    guard let index = view.ring.index(of: plan.node(at: position)) else { return true }
                    return !view.isReachable(index)
                }
            }, at: now, into: &effects)
    }

    /// Restarts the requests that met a different view, with the new one.
    private mutating func restartStaleRequests(at now: Instant, into effects: inout Effects<RequestEffect>) {
        for slot in gets.ids where gets[slot]?.isStale ?? false {
            restartGet(slot, at: now, into: &effects)
        }
        for slot in puts.ids where puts[slot]?.isStale ?? false {
            restartPut(slot, at: now, into: &effects)
        }
        for slot in forwards.ids where forwards[slot]?.isStale ?? false {
            restartForward(slot, at: now, into: &effects)
        }
    }

    /// Fails the outstanding calls of each request to the replicas that `positions` returns for its plan.
    private mutating func failCalls(
        _ positions: (ReplicaPlan) -> [Int], at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        for slot in gets.ids {
            guard let plan = gets[slot]?.plan else { continue }
            for position in positions(plan) {
                replicaFailedGet(slot, position, at: now, into: &effects)
            }
        }
        for slot in confirmations.ids {
            guard let plan = confirmations[slot]?.plan else { continue }
            for position in positions(plan) {
                confirm(.lost, of: CallID(.confirmations, slot, position: position), at: now, into: &effects)
            }
        }
        for slot in puts.ids {
            guard let work = puts[slot] else { continue }
            for position in positions(work.plan) where position != work.own {
                replicaFailedPut(slot, position, at: now, into: &effects)
            }
        }
        for slot in forwards.ids {
            guard let work = forwards[slot], positions(work.plan).contains(work.current) else { continue }
            forwardFailed(slot, work.current, mayBeApplied: true, at: now, into: &effects)
        }
        if proposers.count > 0 { propose(at: now, into: &effects) { $0.failCalls(&$1) } }
    }

    // MARK: - For requests of all kinds

    /// Returns when to restart a request that met a different view, if no new view arrives before. The delay is at
    /// least the time that the request has taken so far, so that a lasting disagreement costs only a few attempts.
    func retryTime(of began: Instant, before deadline: Instant, now: Instant) -> Instant {
        min(deadline, now.advanced(byNanoseconds: max(configuration.retryDelay, began.nanoseconds(to: now))))
    }

    /// Reports the failure of a request to the client that sent it. A write that has begun uses ``fail(_:_:at:into:)``.
    func failClient(_ failure: KeyFailure, _ caller: Caller, into effects: inout Effects<RequestEffect>) {
        effects.emit(.reply(.failed(failure), to: caller))
    }

    /// Returns whether the sender of a request and this node have the same view of the token's partition.
    func agrees(_ placement: PlacementView, about token: Token) -> Bool {
        if PlantedBug.staleRingIsAccepted.isPlanted { return true }
        return placement.fingerprint == view.ring.replicas(of: view.ring.partition(of: token)).fingerprint
    }

    /// Tells the control plane that a copy was just stored here, if this node does not own the partition, because the
    /// owners may need it. This depends on the current view rather than on that of the request: a request that began
    /// earlier may store its copy after this node has transferred the partition.
    func reportIfNotOwner(_ token: Token, into effects: inout Effects<RequestEffect>) {
        let replicas = view.ring.replicas(of: view.ring.partition(of: token))
        guard !(view.ownIndex.map { replicas.isOwner($0) } ?? false) else { return }
        effects.emit(.transferNeeded(.storedWithoutOwning(view.ring.partition(of: token))))
    }
}
