import Causality
import Consensus
import Coordinator
import Hashing
import Ring
import StateMachines

/// A shard's part in atomic operations: where they leave the way of a write, and where their responses join it again.
struct AtomicRequests {
    /// The operations that this node coordinates, while the proposers of their keys have them.
    private var submitted: SlotTable<Assignment>
    private var proposers: Proposers
    private var acceptor: Acceptor
    /// The effects of one event. It is empty between two, and keeps its memory.
    private var effects: [AtomicEffect] = []

    init(configuration: ShardConfiguration) {
        submitted = SlotTable(capacity: configuration.requestLimit)
        proposers = Proposers(configuration: configuration)
        acceptor = Acceptor(capacity: configuration.replicaLimit)
    }

    var count: Int { submitted.count + proposers.count + acceptor.count }
    var nextAlarm: Instant? { proposers.nextAlarm }
    /// See ``Puts/owesPeer``.
    var owesPeer: Bool { submitted.ids.contains { submitted[$0]?.put.isFromPeer ?? false } }

    /// Passes an operation that this node coordinates to the proposer of its key.
    mutating func submit(_ operation: AtomicOperation, _ assignment: Assignment, _ context: inout ShardContext) {
        let put: ReceivedPut = assignment.put
        guard let slot = submitted.insert(assignment) else { return context.fail(put, with: context.busy) }
        let ring: HashRing = context.view.ring
        let site: String? = put.origin(in: context).flatMap(ring.index).map { ring.members[Int($0)].effectiveZone }
        let submission: Submission = Submission(
            key: put.key, token: put.token.value, operation: operation, latest: put.latest, deadline: put.deadline,
            origin: Submission.Origin(shard: context.configuration.index, slot: slot), site: site)
        context.emit(.atomic(.submit(submission)))
    }

    mutating func handle(_ event: AtomicEvent, _ context: inout ShardContext) {
        switch event {
        case .responded(let response, let origin):
            if let assignment = submitted.remove(origin.slot) { Self.finish(assignment, with: response, &context) }
        case .asked(let exchange, let caller):
            if let token = acceptor.begin(exchange, for: caller, under: context.view, into: &effects) {
                context.reportIfNotOwner(token)
            }
        case .performed(let call, let result) where call.table == .served:
            acceptor.performed(call.slot, result, into: &effects)
        case .committed(let call, let failure) where call.table == .served:
            acceptor.committed(call.slot, failure, into: &effects)
        case .submitted(let submission): propose(&context) { $0.submit(submission, &$1) }
        case .answered(let call, let answer): propose(&context) { $0.answered(call, answer, &$1) }
        case .performed(let call, let result): propose(&context) { $0.performed(call, result, &$1) }
        case .ran(let call, let result): propose(&context) { $0.ran(call, result, &$1) }
        case .committed(let call, let failure): propose(&context) { $0.committed(call, failure, &$1) }
        }
        emitEffects(&context)
    }

    mutating func expire(_ context: inout ShardContext) {
        if let alarm = proposers.nextAlarm, alarm <= context.now { propose(&context) { $0.expire(&$1) } }
    }

    mutating func adoptView(_ context: borrowing ShardContext) {
        proposers.quiet.follow(context.view, at: context.now)
    }

    /// Fails the outstanding calls to members that cannot be reached.
    mutating func failCalls(_ context: inout ShardContext) {
        if proposers.count > 0 { propose(&context) { $0.failCalls(&$1) } }
    }

    /// Passes an event to the proposers.
    private mutating func propose(
        _ context: inout ShardContext, _ event: (inout Proposers, inout Proposers.Context) -> Void
    ) {
        var own = Proposers.Context(
            view: context.view, down: context.down, now: context.now, effects: exchange(&effects, with: []))
        event(&proposers, &own)
        for node in own.disagreeing { context.disagree(with: node) }
        for token in own.stored { context.reportIfNotOwner(token) }
        effects = own.effects
        own.effects = []
        emitEffects(&context)
    }

    private mutating func emitEffects(_ context: inout ShardContext) {
        guard !effects.isEmpty else { return }
        for index in effects.indices { context.emit(.atomic(effects[index])) }
        effects.removeAll(keepingCapacity: true)
    }

    private static func finish(_ assignment: Assignment, with response: KeyResponse?, _ context: inout ShardContext) {
        let put: ReceivedPut = assignment.put
        switch response {
        case nil where put.isFromPeer:
            context.emit(.answerPeer(.tooLate(context.time), to: put.caller))
        case nil:
            let required: Int = put.requiredCount(in: assignment.plan, context.configuration)
            context.fail(put, with: .timeout(required: required, available: 0, outcome: .notApplied))
        case .failed(let failure) where failure.isOfCoordinator && !put.isFromPeer:
            context.refer(.coordinateElsewhere(assignment, failure))
        case let response?:
            context.countRequest()
            context.reply(response, to: put)
        }
    }
}

extension RequestFailure {
    /// Whether nothing was applied, and another coordinator may succeed.
    var isOfCoordinator: Bool {
        switch self {
        case .busy, .storage(_, outcome: .notApplied), .full(_, outcome: .notApplied): true
        default: false
        }
    }
}
