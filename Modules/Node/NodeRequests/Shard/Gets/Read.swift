import Coordinator
import StateMachines

/// A read as it was requested. It stays the same when the read begins again under another view.
struct Read {
    /// The way of a sloppy local read that lacks its quorum. Other sites can give it a value, but only its own can tell
    /// that there is none, because a local write may not have left the site.
    enum Detour {
        case notTaken
        case atOtherSites
        case over
    }

    var request: GetRequest
    let recipient: ReadRecipient
    let began: Instant
    let deadline: Instant
    var detour: Detour = .notTaken

    init(_ request: consuming GetRequest, for recipient: consuming ReadRecipient, began: Instant, deadline: Instant) {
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
    case callerUnlessVoted(Caller, AtomicOperation)
    /// One of the ``Puts``, which needs the other replicas' copies because the local one is damaged or lost.
    case damagedPut(SlotID, Caller)
    /// One of the ``Puts``, which replaces what a quorum has (``FirstRead``).
    case firstRead(SlotID, Caller)
    /// Nobody: the read only repairs the copy of a coordinator, which has missed a write before that of this caller.
    case repair(Caller)

    /// The sender of the request that needs the result.
    var caller: Caller {
        switch self {
        case .caller(let caller), .callerUnlessVoted(let caller, _), .damagedPut(_, let caller),
            .firstRead(_, let caller), .repair(let caller):
            caller
        }
    }

    /// Whether a write follows that goes to all replicas, so that the read need not repair any.
    var isFirstRead: Bool {
        if case .firstRead = self { true } else { false }
    }

    /// Whether it takes a copy as it is, which a ``Confirmation`` can give it.
    var takesConfirmedCopy: Bool {
        if case .caller = self { true } else { isFirstRead }
    }

    /// Reports the failure of a read that could not begin.
    func fail(with failure: RequestFailure, _ context: inout ShardContext) {
        switch self {
        case .caller, .callerUnlessVoted: context.reply(.failed(failure), toReader: caller)
        case .repair: break
        case .damagedPut(let slot, _): context.refer(.notRecovered(slot, failure))
        case .firstRead(let slot, _): context.refer(.informed(slot, FirstRead.Result(holders: 0, failure: failure)))
        }
    }
}
