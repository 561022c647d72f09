import Causality
import Coordinator
import Hashing
import PlantedBugs
import Ring
import StateMachines
import Storage

/// What a read does when its alarm goes off. It has one alarm at a time. At the deadline it ends, whatever the alarm is
/// for.
enum GetAlarm {
    /// Ask the other holders too: the read began with only some of them, and these are slow.
    case hedge
    /// Ask fallbacks in place of the holders that have not answered. During a write-back, send them the result.
    case fallback
    /// Begin again with the holders of all sites: a sloppy local read has too few answers, also from its fallbacks.
    case otherSites
    /// Begin again: a replica had a different view of the partition, and no new view has arrived since.
    case restart
    /// Repair the stale replicas that have answered, and end: the client has its reply, and the others are too slow.
    case repair
    /// End: the time of the request is over.
    case deadline
}

/// Where a copy comes from.
enum CopyOrigin {
    /// This node's store, with its count of forgotten copies.
    case ownStore(forgettings: UInt64)
    case replica(isVouched: Bool)

    /// Returns whether the copy is evidence of a vote.
    func isVouched(under plan: ReplicaPlan) -> Bool {
        switch self {
        case .ownStore(let forgettings): !plan.view.isCatchingUp(plan.partition, forgettings: forgettings)
        case .replica(let isVouched): isVouched
        }
    }
}

/// What follows when a read gets a copy.
struct CopyStep {
    var step: GetStep?
    /// Whether the copies that the ``RegisterWatch`` has deferred count after that step.
    var releasesDeferred = false
}

/// A read in progress.
struct GetWork {
    let read: Read
    let token: Token
    /// The generation when the read began, which everything that it has read carries.
    let generation: ReapGeneration
    var plan: ReplicaPlan
    var coordination: GetCoordination
    /// `nil` unless the read is in one order with atomic operations. A sloppy read of an application is not.
    var registers: RegisterWatch?
    /// The time of the ``GetAlarm/fallback`` that follows a hedge.
    let fallbackTime: Instant
    /// What the alarm is for. `WorkTable` has its time.
    var alarm: GetAlarm = .fallback
    /// Whether a replica had a different view of the partition. The read restarts with the next view.
    var isStale = false
    /// Whether the local store rejected the written-back result. Its next commit does not contain the result then.
    var isRejected = false
    /// The copy whose hash replicas have got from a ``Confirmation``.
    var compared: Object?

    /// Creates a read whose coordination has not begun.
    init(
        _ read: Read, token: Token, under plan: ReplicaPlan, _ configuration: borrowing ShardConfiguration,
        at now: Instant
    ) {
        let request: GetRequest = read.request
        let requirement: QuorumRequirement = configuration.requirement(of: request, in: plan.map)
        self.read = read
        self.token = token
        self.plan = plan
        generation = plan.view.generation
        coordination = GetCoordination(
            map: plan.map, requirement: requirement, isSloppy: request.options.sloppy,
            reach: configuration.isHedging ? .enough(first: plan.ownPosition) : .everyHolder)
        // A page never changes, and the reads of a head are strict.
        if !ClosedKeys.contains(request.key), !read.recipient.isFirstRead {
            coordination.writeBackIfHealthy()
        }
        if !read.recipient.isFirstRead {
            registers = RegisterWatch(
                of: request, needing: requirement, in: plan.map, isLocal: plan.isLocal, plan.view.standing)
        }
        fallbackTime = min(read.deadline, now.advanced(byNanoseconds: configuration.fallbackDelay))
    }

    /// Returns the time of the first alarm. A hedge follows the round trip to those that were asked, after a delay.
    mutating func setFirstAlarm(hedgingAfter delay: Int64, at now: Instant) -> Instant {
        guard coordination.canHedge else { return fallbackTime }
        alarm = .hedge
        return min(fallbackTime, now.advanced(byNanoseconds: delay + plan.roundTrip(to: coordination.outstanding)))
    }

    /// Asks replicas for their copies, of which one may be the local store.
    func ask(_ positions: PositionSet, as slot: SlotID, _ context: inout ShardContext) {
        for position in positions {
            let (call, node, key) = (CallID(.gets, slot, position: position), plan.node(at: position), read.request.key)
            if node == plan.view.own {
                context.emit(.load(call, token: token.value, key: key))
            } else {
                context.emit(.send(.read(key: key, view: plan.placement, generation: generation), to: node, call: call))
            }
        }
    }

    /// Finds the fallbacks, unless the read has them, or its reply.
    mutating func offerFallbacks(down: DownNodes) {
        guard !coordination.hasReplied, plan.fallbacks.isEmpty else { return }
        coordination.offer(fallbacks: plan.addFallbacks(down: down))
    }

    /// Passes a copy to the coordination: through the ``registers`` if the read has them, and otherwise directly.
    mutating func receive(_ copy: Object?, from position: Int, _ origin: CopyOrigin) -> CopyStep {
        guard registers != nil else { return CopyStep(step: coordination.receive(copy, from: position)) }
        let isVouched: Bool = origin.isVouched(under: plan)
        return registers?.receive(copy, from: position, isVouched: isVouched, for: &coordination, in: plan.map)
            ?? CopyStep()
    }

    /// Returns the copies that the ``registers`` have deferred. Each is then to be passed to ``receive(deferred:)``.
    mutating func releaseDeferredCopies() -> [(position: Int, copy: Object?)] {
        registers?.release(to: coordination, in: plan.map) ?? []
    }

    mutating func receive(deferred: (position: Int, copy: Object?)) -> GetStep {
        registers?.pass(deferred.copy, from: deferred.position, to: &coordination) ?? GetStep()
    }

    /// The read that takes over if a sloppy one lacks its local quorum: as many holders, of any site. `nil` if there is
    /// none.
    var beyondSite: Read? {
        guard read.detour == .notTaken, !plan.distantHolders.isEmpty, read.request.options.primaryRead == nil,
            read.request.options.sloppy || PlantedBug.strictReadLeavesSite.isPlanted
        else { return nil }
        var wider: Read = read
        wider.request.options.read = .count(UInt8(QuorumSize.quorum.resolved(owners: plan.map.owners.count)))
        wider.detour = .atOtherSites
        return wider
    }

    /// The read that takes over if the other sites have no value for a client: the local one again, to its end.
    private var backAtSite: Read? {
        guard read.detour == .atOtherSites, !read.recipient.isFirstRead else { return nil }
        if PlantedBug.otherSitesTellAbsence.isPlanted { return nil }
        var local: Read = read
        local.request.options.readsLocally = true
        local.detour = .over
        return local
    }

    // MARK: - The result

    /// Passes the result to the client, or to the write that needed the read.
    func reply(_ outcome: GetOutcome, _ context: inout ShardContext) {
        if case .unavailable = outcome, let wider = beyondSite { return context.refer(.read(wider)) }
        let response: KeyResponse = response(for: outcome)
        if case .absent = response, let local = backAtSite { return context.refer(.read(local)) }
        var failure: RequestFailure? { if case .failed(let failure) = response { failure } else { nil } }
        switch read.recipient {
        case .caller(let caller), .callerUnlessVoted(let caller, _):
            context.reply(response, toReader: caller)
        case .repair:
            break
        case .damagedPut(let slot, _):
            context.refer(.recovered(slot, coordination.merged, failure))
        case .firstRead(let slot, _):
            let news: Object? = coordination.merged.flatMap {
                coordination.replicas(having: $0).contains(plan.ownPosition ?? -1) ? nil : $0
            }
            let holders: Int = ((coordination.answered | coordination.damaged) & plan.map.holders).count
            context.refer(.informed(slot, FirstRead.Result(news: news, holders: holders, failure: failure)))
        }
    }

    /// Sends the merged object to the replicas that were stale. Nobody waits for the outcome: if this fails, the next
    /// read that asks the replica repairs it.
    func repair(_ stale: PositionSet, _ context: inout ShardContext) {
        guard let merged = coordination.merged, !stale.isEmpty, !read.recipient.isFirstRead else { return }
        context.emit(.observe(.repaired(replicas: stale.count)))
        if context.configuration.isTraced { context.emit(.followUp(for: read.recipient.caller)) }
        for position in stale
        where !PlantedBug.readRepairMendsItsCoordinatorOnly.isPlanted || position == plan.ownPosition {
            store(merged, at: position, as: .ignored, for: .repair, &context)
        }
    }

    /// Passes an object to a replica, which may be the local store.
    func store(
        _ object: Object, at position: Int, as call: CallID, for purpose: StorePurpose, _ context: inout ShardContext
    ) {
        let (key, node): (ByteBuffer, NodeID) = (read.request.key, plan.node(at: position))
        guard node == plan.view.own else {
            let request: PeerRequest = .store(key: key, object: object, purpose: purpose, generation: generation)
            return context.emit(.send(request, to: node, call: call))
        }
        context.emit(.store(call, .merge(token: token.value, key: key, object: object, generation: generation)))
        context.reportIfNotOwner(token)
    }

    private func response(for outcome: GetOutcome) -> KeyResponse {
        var missing: [MissingMember] { plan.members(at: coordination.missing) }
        return switch outcome {
        case .found(let object): KeyResponse(reading: object)
        case .absent: .absent
        case .unavailable(let required, let available)
        where !coordination.damaged.isEmpty && (coordination.missing - coordination.damaged).isEmpty:
            // Every replica that did not answer has a damaged copy.
            .failed(
                .storage(
                    "the copy of this key is damaged or lost on "
                        + "\(Wording.count(coordination.damaged.count, "replica")), and only "
                        + "\(available) of \(required) required answers arrived: try again after the repair, and if that "
                        + "finds no intact copy, restore a backup or write the key again",
                    outcome: .notApplied))
        case .unavailable(let required, let available):
            .failed(.unavailable(required: required, available: available, missing: missing, outcome: .notApplied))
        case .timeout(let required, let available):
            .failed(.timeout(required: required, available: available, missing: missing, outcome: .notApplied))
        }
    }

    // MARK: - Atomic operations

    /// Has the key's proposer answer in place of the read, if the key has an atomic write that calls for it. Returns
    /// whether the read is over.
    func passToProposer(before step: GetStep, _ context: inout ShardContext) -> Bool {
        guard let result = coordination.result ?? coordination.merged, result.hasAtomicWrite else { return false }
        let operation: AtomicOperation
        switch read.recipient {
        case .callerUnlessVoted(_, let wanted) where step.reply != nil || !step.writeBack.isEmpty:
            if PlantedBug.deleteOverlooksVote.isPlanted { return false }
            operation = wanted
        case .caller(let caller) where step.hasResult:
            guard let registers else { return false }
            if read.request.arrival == nil, result.siblings.contains(where: { $0.expiry != 0 }) {
                // The read began before the node knew the time, so it cannot judge the expiry.
                context.reply(.failed(context.busy), toReader: caller)
                return true
            }
            let elapsed: UInt64 = UInt64(max(read.began.nanoseconds(to: context.now), 0) / 1_000_000)
            let wall: UInt64 = read.request.arrival.map { $0 + elapsed } ?? 0
            guard registers.needsProposer(for: result, of: coordination, plan.wholeMap, at: wall) else { return false }
            operation = AtomicOperation(.none, readerTime: wall)
        case .caller, .callerUnlessVoted, .damagedPut, .firstRead, .repair:
            return false
        }
        // The proposer needs only a quorum, and so may miss a plain write that the read has seen.
        repair(coordination.staleReplicas(), &context)
        let put: ReceivedPut = ReceivedPut(
            .atomic(AtomicCommand(operation, on: read.request.key)), of: read.recipient.caller, under: context.view,
            began: read.began, deadline: read.deadline,
            localWrites: plan.isLocal && operation.change == .none ? result.plain : nil)
        context.refer(.route(put))
        return true
    }
}

extension GetStep {
    /// Whether the step returns what was read, or begins to write it back.
    fileprivate var hasResult: Bool {
        if case .found = reply { true } else { !writeBack.isEmpty }
    }
}

extension WorkTable<GetWork> {
    /// Sets the alarm of a read, which replaces the previous one.
    mutating func setAlarm(_ alarm: GetAlarm, at time: Instant, of slot: SlotID) {
        change(slot) { $0.alarm = alarm }
        setAlarm(time, of: slot)
    }
}

extension ShardConfiguration {
    func requirement(of request: GetRequest, in map: ReplicaMap) -> QuorumRequirement {
        .read(request.options.read ?? read, primaries: request.options.primaryRead, map: map)
    }
}

extension KeyResponse {
    /// Creates the response to a read. Clients never see a register, and a key that has only a promise is absent.
    init(reading object: Object) {
        self = !object.hasRegister ? .found(object) : object.context.isEmpty ? .absent : .found(object.visible)
    }
}
