import Causality
import Coordinator
import StateMachines

/// What a coordinator learns about a write without a context, which has to replace all that its quorum had.
///
/// ```
/// first write ──► quorum ──┬── no replica knew more ──────────────────────────────► response
///                          └── some did ──► second write, with their dots ──► quorum ──► response
/// ```
/// A replica stores the object, and reports the dots that it lacked. So the write costs nothing more while the copies
/// agree. Reports that arrive after the quorum are ignored, because a write must not take effect after its response.
/// The page of `Coordinator` has the argument, and the simpler forms that fail.
struct UnseenReports {
    /// All that replicas have reported.
    private var unseen = CausalContext()

    /// Adds the report of a replica.
    mutating func note(_ report: Object) {
        unseen.merge(report.context)
    }

    /// Returns the write that has to follow the first one, or `nil` if no replica has reported anything.
    ///
    /// It replaces what the first object knew and what was reported, but no other write that the coordinator has
    /// received since.
    func second(after put: ReceivedPut, _ made: LocalWrite.Made) -> ReceivedPut? {
        guard !unseen.isEmpty, let first = made.object.replacingWrite, case .plain(var request) = put.request else {
            return nil
        }
        var seen = made.object.context
        seen.merge(unseen)
        request.seeing = .seen(seen)
        request.precondition = .none
        request.expiry = first.expiry == 0 ? .never : .at(milliseconds: first.expiry)
        return ReceivedPut(
            .plain(request), of: put.caller, token: put.token, began: put.began, deadline: put.deadline,
            latest: put.latest, isFromPeer: put.isFromPeer, first: made)
    }
}

extension KeyFailure {
    /// The failure of a second write that was not applied, for a client whose first write was.
    var afterFirstWrite: KeyFailure {
        switch self {
        case .unavailable(let required, let available, let missing, _):
            .unavailable(required: required, available: available, missing: missing, outcome: .unknown)
        case .storage(let what, _):
            .storage(what, outcome: .unknown)
        case .full(let what, _):
            .full(what, outcome: .unknown)
        default:
            // The lease has ended, the node is busy, or the key is at a limit: the coordinator's copy is missing.
            .timeout(required: 1, available: 0, outcome: .unknown)
        }
    }
}
