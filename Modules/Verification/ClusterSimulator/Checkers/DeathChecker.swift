import Histories
import NodeRequests
import SimulatedNode
import StateMachines

/// Checks that every node reports an ended process as unreachable within ten seconds, even if it is the last one
/// running.
///
/// Nodes that were paused, slow or busy get more time, as do those that have just learned of the member. Nothing is
/// checked once a disk was cloned, because the clone has the same identity and may be running.
struct DeathChecker {
    private struct Pair: Hashable {
        let host: Int
        let life: UInt32
        let dead: NodeID
    }

    private static let limit = 10 * FaultInjector.second

    /// When each host was first seen to report an ended process as reachable.
    private var mistaken: [Pair: Int64] = [:]

    /// Checks the view of every node. Called once a second.
    mutating func check(_ world: World) -> Violation? {
        guard !world.directory.hasClones else { return nil }
        var current: [Pair: Int64] = [:]
        defer { mistaken = current }
        for dead in world.hosts where dead.node == nil {
            for host in world.hosts where host.eventCost == 0 && host.lastBusy + Self.limit < world.now {
                guard let node = host.node, host.busyUntil <= world.now, node.view.isReachable(dead.id) else {
                    continue
                }
                let pair = Pair(host: host.index, life: host.life, dead: dead.id)
                let since = max(mistaken[pair] ?? world.now, dead.ended)
                current[pair] = since
                guard since + Self.limit < world.now else { continue }
                return Violation(
                    .deadAreUnreachable,
                    "host \(dead.index) ended at \(Instant(nanoseconds: dead.ended)), but host \(host.index) reports "
                        + "it as reachable"
                )
            }
        }
        return nil
    }
}
