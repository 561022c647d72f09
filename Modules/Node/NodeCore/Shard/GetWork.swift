import Causality
import Coordinator
import Hashing
import StateMachines

/// The recipient of a read's result.
enum ReadRecipient {
    case caller(Caller)
    /// The sender of an atomic operation, which runs instead if the read finds a vote.
    case callerUnlessVoted(Caller, AtomicOperation, deadline: Instant)
    /// A write that this node coordinates, and that needs the other replicas' copies because the local one is damaged
    /// or lost.
    case write(SlotID)
}

/// What a read does when its alarm goes off. It has one alarm at a time. At the deadline it ends, whatever the alarm is
/// for.
enum GetAlarm {
    /// Ask the other holders too: the read began with only some of them, and these are slow.
    case hedge
    /// Ask fallbacks in place of the holders that have not answered. During a write-back, send them the result.
    case fallback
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
    let request: GetRequest
    let recipient: ReadRecipient
    let token: Token
    let began: Instant
    let deadline: Instant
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
        of request: GetRequest, for recipient: ReadRecipient, token: Token, began: Instant, deadline: Instant,
        under plan: ReplicaPlan, configuration: borrowing ShardConfiguration, at now: Instant
    ) {
        let requirement: QuorumRequirement = configuration.requirement(of: request, in: plan.map)
        self.request = request
        self.recipient = recipient
        self.token = token
        self.began = began
        self.deadline = deadline
        self.plan = plan
        generation = plan.view.generation
        coordination = GetCoordination(
            map: plan.map, requirement: requirement, isSloppy: request.options.sloppy,
            reach: configuration.isHedging ? .enough(first: plan.ownPosition) : .everyHolder)
        registers = RegisterWatch(of: request, needing: requirement, in: plan.map, plan.view.standing)
        fallbackTime = min(deadline, now.advanced(byNanoseconds: configuration.fallbackDelay))
    }

    /// Returns the time of the first alarm. A hedge follows the round trip to those that were asked, after a delay.
    mutating func setFirstAlarm(hedgingAfter delay: Int64, at now: Instant) -> Instant {
        guard coordination.canHedge else { return fallbackTime }
        alarm = .hedge
        return min(fallbackTime, now.advanced(byNanoseconds: delay + plan.roundTrip(to: coordination.outstanding)))
    }

    /// Asks replicas for their copies, of which one may be the local store.
    func ask(_ positions: PositionSet, as slot: SlotID, into effects: inout Effects<RequestEffect>) {
        for position in positions {
            let (call, node) = (CallID(.gets, slot, position: position), plan.node(at: position))
            if node == plan.view.own {
                effects.emit(.load(call, token: token.value, key: request.key))
            } else {
                effects.emit(
                    .send(.read(key: request.key, view: plan.placement, generation: generation), to: node, call: call))
            }
        }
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
