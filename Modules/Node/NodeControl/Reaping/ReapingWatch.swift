import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage

/// Decides whether this node's reaping has stalled, whatever the cause: its rounds keep leaving tombstones, and remove
/// none. A single such round is normal, because a key may be written meanwhile.
struct ReapingWatch {
    /// How long reaping may go without progress; `nil` if there are no periodic rounds.
    private let limit: Duration?
    private var blocked: (since: Instant, reapedCount: Int)?
    private(set) var isStalled = false

    /// Creates the watch of a node that waits for `period` between its rounds.
    init(period: Duration?) {
        limit = period.map { max($0 * 4, .seconds(60)) }
    }

    /// Notes whether the rounds make progress. Only this node's problems depend on that.
    mutating func watch(_ machines: TransferMachines, in cluster: ClusterState, at now: Instant) {
        // A pause and a member that is down are problems of their own, and the next round after them starts afresh.
        // While feeds are read, each owner keeps tombstones for a slightly different time.
        let isBlocked: Bool =
            !machines.reaper.blockers.isEmpty && !machines.reaper.isPaused
            && machines.store?.changes.reapableThrough ?? .max == .max
            && !cluster.reachability.unreachable.contains { cluster.view.ring.index(of: $0) != nil }
        note(isBlocked: isBlocked, reapedCount: machines.reaper.reapedCount, rest: machines.reaper.rest, at: now)
    }

    /// Notes whether the last round has left tombstones, and how many keys all rounds have removed. A large store
    /// has a longer `rest` between its rounds.
    mutating func note(isBlocked: Bool, reapedCount: Int, rest: Duration = .zero, at now: Instant) {
        guard isBlocked, let limit else { return (blocked, isStalled) = (nil, false) }
        let since = blocked.flatMap { $0.reapedCount == reapedCount ? $0.since : nil } ?? now
        blocked = (since, reapedCount)
        isStalled = since.advanced(by: max(limit, rest * 4)) <= now
    }
}
