import Coordinator
import StateMachines

/// A write of this node's client that another node coordinates.
///
/// ```
/// asking ── its time ──► sent ── outcome ──► done
///                         ├── too late ──► sent again, with a longer lease
///                         ├── connection lost ──► lost ── end of the lease ──► unknown
///                         └── different view ──► disagreed ── new view ──► begun again
/// ```
/// A coordinator that was heard from just now is not asked first: the write begins as `sent`.
///
/// | event | asking | sent, lost | disagreed |
/// |---|---|---|---|
/// | its time | → sent | it is running | |
/// | the outcome of the write | | done: the client gets it | |
/// | `tooLate`: the lease had ended | | → sent, with a longer lease; after four times, next | |
/// | `differentView` | | → disagreed | |
/// | it is too busy or stopping, or its store has rejected the write | | next | |
/// | its farewell: it stops, and has not read the write | | sent: next | |
/// | another failure: the write may be applied | next | as for a lost connection | |
/// | the connection is lost, or a new view cannot reach it | next | → lost while it has a lease, or else unknown | next |
/// | a message could not be sent | next | next, unless it was only a check | |
/// | a new view | | | begun again |
/// | the alarm | next: it is silent | sent: check; lost: unknown | next, or begun again if the view is new |
/// | the deadline | timeout, not applied | timeout, outcome unknown | timeout, not applied |
/// | another node, asked before, reports its time late | → sent, to that node | | |
///
/// - *next*: another node coordinates the write, perhaps this one. If none is left, the write fails, and was certainly
///   not applied.
/// - *unknown*: the write fails, and may have been applied.
/// - *check*: see ``Delivery``.
struct ForwardWork {
    let put: ReceivedPut
    var plan: ReplicaPlan
    /// The position of the node that was asked to coordinate the write.
    var current: Int
    var state = State.asking
    /// When that node was sent the write, or the first question for its time.
    var contacted = Instant.zero

    // The search for a coordinator

    /// The nodes that were tried before, and certainly did not apply the write.
    var tried: PositionSet = []
    /// The nodes among ``tried`` that did not report their time. They are asked again if no other node is left.
    var silent: PositionSet = []
    /// How often the silent nodes were asked again. Each time, they have twice as long to reply.
    var rounds = 0
    /// The reason for the last rejection: the node was overloaded, could not assign dots yet, or could not write to its
    /// disk.
    var refusal: KeyFailure?

    /// What the coordinator has received.
    enum State {
        /// Only the question for its time, so another node can take the write over at any moment.
        case asking
        /// The write.
        case sent(Delivery)
        /// The write, but the connection was lost before the response. At `end`, the lease or the time of the request
        /// is over.
        case lost(Delivery, end: Instant)
        /// The write, which it has rejected because its view of the partition differs.
        case disagreed
    }

    /// A write that the coordinator has, and the checks of whether it is still running.
    ///
    /// There is a check after each fallback delay and, if the coordinator is silent, at the end of the lease. If it has
    /// not replied to anything since the last check, it has *missed* this one. Each check also asks it for its time, so
    /// that the next one has a reply to look for.
    struct Delivery {
        /// The instant from which on the coordinator cannot apply the write. `nil` if it has no lease: nodes of earlier
        /// releases do not understand leases. Such a coordinator is not checked, but waited for until the deadline.
        let leaseEnd: Instant?
        /// How often this coordinator has rejected the write because its lease had ended.
        let lateCount: Int
        /// The time at which it was last found to be running.
        var checked: Instant
        /// The number of checks that it has missed since then.
        var missedChecks = 0
        /// Whether there was a check. Then a message that could not be sent was only a question for the time, and the
        /// coordinator may have the write.
        var wasChecked = false
    }

    /// The write at the coordinator, or `nil` if it has certainly not been applied.
    var delivery: Delivery? {
        switch state {
        case .asking, .disagreed: nil
        case .sent(let delivery), .lost(let delivery, _): delivery
        }
    }

    /// Whether the coordinator had a different view of the partition. The write begins again with the next view.
    var isStale: Bool {
        if case .disagreed = state { true } else { false }
    }
}
