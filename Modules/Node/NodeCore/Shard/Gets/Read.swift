import Coordinator
import StateMachines

/// A read as it was requested. It stays the same when the read begins again under another view.
struct Read {
    let request: GetRequest
    let recipient: ReadRecipient
    let began: Instant
    let deadline: Instant

    init(_ request: GetRequest, for recipient: ReadRecipient, began: Instant, deadline: Instant) {
        self.request = request
        self.recipient = recipient
        self.began = began
        self.deadline = deadline
    }
}

/// The recipient of a read's result.
enum ReadRecipient {
    case caller(Caller)
    /// The sender of an atomic operation, which runs instead if the read finds a vote.
    case callerUnlessVoted(Caller, AtomicOperation, deadline: Instant)
    /// One of the ``Puts``, which needs the other replicas' copies because the local one is damaged or lost.
    case damagedPut(SlotID, Caller)
    /// One of the ``Puts``, which has a local quorum and no context, and so replaces what such a quorum has.
    case localPut(SlotID, Caller)
    /// One of the ``ReplacedPuts``.
    case replacedPut(SlotID, Caller)

    /// The sender of the request that needs the result.
    var caller: Caller {
        switch self {
        case .caller(let caller), .callerUnlessVoted(let caller, _, _), .damagedPut(_, let caller),
            .localPut(_, let caller), .replacedPut(_, let caller):
            caller
        }
    }

    /// Whether a write follows that goes to all replicas, so that the read need not repair any.
    var isLocalPut: Bool {
        if case .localPut = self { true } else { false }
    }

    /// Whether it takes a copy as it is, which a ``Confirmation`` can give it.
    var takesConfirmedCopy: Bool {
        if case .caller = self { true } else { isLocalPut }
    }

    /// Reports the failure of a read that could not begin.
    func fail(with failure: KeyFailure, _ context: inout ShardContext) {
        switch self {
        case .caller, .callerUnlessVoted: context.reply(.failed(failure), toReader: caller)
        case .damagedPut(let slot, _): context.refer(.notRecovered(slot, failure))
        case .localPut(let slot, _): context.refer(.informed(slot, nil, failure))
        case .replacedPut(let slot, _): context.refer(.investigated(slot, .failed(failure)))
        }
    }
}
