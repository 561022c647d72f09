import Causality
import Histories
import NodeRequests
import Ring
import SimulatedNode

/// Checks that the right time is within the bounds that a node claims for it, although one clock is wrong and any
/// number of members are down.
struct TimeChecker {
    /// A clock counts as right within the tolerance, and readings have an error.
    private static let bound: Int64 = 2 * ClusterClock.tolerance

    /// Whether the wrong clock has been the only one of a cluster, whose later members adopt its time.
    private var hasStoodAlone: Bool = false

    /// Checks a node that has handled an event.
    mutating func check(_ node: SingleThreadedNode, at now: Int64) -> Violation? {
        let (actual, time): (Int64, CommonTime) = (World.firstWall + now / 1_000_000, node.commonTime)
        guard let latest = time.latest, !(Int64(time.wall) - Self.bound...Int64(latest) + Self.bound).contains(actual)
        else { return nil }
        hasStoodAlone = hasStoodAlone || node.view.ring.members.count < 2
        guard !hasStoodAlone else { return nil }
        return Violation(
            .valuesEndInTime, "a node takes the time for \(time.wall) to \(latest), but it is \(actual)")
    }
}
