import Causality
import Coordinator
import Hashing
import Ring
import StateMachines

/// An atomic operation that this node coordinates, while the proposer of its key has it.
struct SubmittedWork {
    let put: ReceivedPut
    let plan: ReplicaPlan
    /// The position of this node in the plan.
    let own: Int
    /// The nodes that rejected the operation before.
    let rejectedBy: PositionSet
}

/// Where atomic operations leave the way of a write, and where their responses join it again.
extension RequestShard {
    mutating func handle(atomic event: AtomicEvent, at now: Instant, into effects: inout Effects<RequestEffect>) {
        var atomicEffects: [AtomicEffect] = []
        defer { for effect in atomicEffects { effects.emit(.atomic(effect)) } }
        switch event {
        case .responded(let response, let origin):
            if let work = submitted.remove(origin.slot) { finish(work, with: response, at: now, into: &effects) }
        case .asked(let exchange, let caller):
            if let token = acceptor.begin(exchange, for: caller, under: view, into: &atomicEffects) {
                reportIfNotOwner(token, into: &effects)
            }
        case .performed(let call, let result) where call.table == .served:
            acceptor.performed(call.slot, result, into: &atomicEffects)
        case .committed(let call, let failure) where call.table == .served:
            acceptor.committed(call.slot, failure, into: &atomicEffects)
        case .submitted(let submission):
            propose(at: now, into: &effects) { $0.submit(submission, &$1) }
        case .answered(let call, let answer):
            propose(at: now, into: &effects) { $0.answered(call, answer, &$1) }
        case .performed(let call, let result):
            propose(at: now, into: &effects) { $0.performed(call, result, &$1) }
        case .ran(let call, let result):
            propose(at: now, into: &effects) { $0.ran(call, result, &$1) }
        case .committed(let call, let failure):
            propose(at: now, into: &effects) { $0.committed(call, failure, &$1) }
        }
    }

    /// Takes the store's `forgettings`, from after a read and before its ``RequestEvent/loaded(_:_:)``.
    package mutating func note(forgettings count: UInt64?, into effects: inout Effects<RequestEffect>) {
        if let count, count != forgettings { effects.emit(.atomic(.storeHasForgotten(count))) }
        forgettings = count ?? .max
    }

    /// Passes an event to the proposers.
    mutating func propose(
        at now: Instant, into effects: inout Effects<RequestEffect>,
        _ event: (inout Proposers, inout Proposers.Context) -> Void
    ) {
        var context = Proposers.Context(view: view, down: down, now: now, effects: [])
        event(&proposers, &context)
        for node in context.disagreeing {
            effects.emit(.observe(.disagreed))
            effects.emit(.exchangeNeeded(with: node))
        }
        for token in context.stored { reportIfNotOwner(token, into: &effects) }
        for effect in context.effects { effects.emit(.atomic(effect)) }
    }

    /// Passes an operation that this node coordinates to the proposer of its key.
    mutating func submit(
        _ operation: AtomicOperation, _ work: SubmittedWork, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        let put = work.put
        if let failure = view.refusal(of: operation) { return fail(failure, put, at: now, into: &effects) }
        guard let slot = submitted.insert(work) else {
            return fail(
                .busy(retryAfterMilliseconds: configuration.retryAfterMilliseconds), put, at: now, into: &effects)
        }
        let submission = Submission(
            key: put.key, token: put.token.value, operation: operation, latest: put.latest,
            deadline: put.deadline, origin: Submission.Origin(shard: configuration.index, slot: slot))
        effects.emit(.atomic(.submit(submission)))
    }

    private mutating func finish(
        _ work: SubmittedWork, with response: KeyResponse?, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        let put = work.put
        switch response {
        case nil where put.isFromPeer:
            effects.emit(.answerPeer(.tooLate(time(at: now)), to: put.caller))
        case nil:
            let required = requiredCount(of: put.options, work.plan)
            fail(.timeout(required: required, available: 0, outcome: .notApplied), put, at: now, into: &effects)
        case .failed(let failure) where failure.isOfCoordinator && !put.isFromPeer:
            let forward = ForwardWork(
                put: put, plan: work.plan, current: work.own, tried: work.rejectedBy, refusal: failure)
            coordinateElsewhere(forward, at: now, into: &effects)
        case let response?:
            busyReporter.countRequest(at: now, into: &effects)
            replyToWriter(response, to: put, at: now, into: &effects)
        }
    }
}

extension KeyFailure {
    /// Whether nothing was applied, and another coordinator may succeed.
    fileprivate var isOfCoordinator: Bool {
        switch self {
        case .busy, .storage(_, outcome: .notApplied), .full(_, outcome: .notApplied): true
        default: false
        }
    }
}
