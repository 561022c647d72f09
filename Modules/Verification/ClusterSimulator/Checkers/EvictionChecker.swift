import Histories
import NodeRequests
import Ring
import SimulatedNode
import StateMachines

/// Checks that a node evicts a member only after an uninterrupted absence, and only if no acknowledged write is lost.
struct EvictionChecker {
    private struct Pair: Hashable {
        let host: Int
        let member: NodeID
    }

    /// When each host was last seen to reach a member, or to be in a minority.
    private var lastExcuse: [Pair: Int64] = [:]

    /// Looks at the view of every node. Called once a second.
    mutating func sample(_ hosts: [SimulatedHost], at now: Int64) {
        for host in hosts {
            guard let view = host.node?.view else { continue }
            let voters = view.ring.members.filter { $0.effectiveState != .waiting }
            let isMinority = 2 * voters.count { view.isReachable($0.id) } <= voters.count
            for member in view.ring.members where isMinority || view.isReachable(member.id) {
                lastExcuse[Pair(host: host.index, member: member.id)] = now
            }
        }
    }

    /// Returns the largest ``SimulatedHost/evictionFactor`` of a host, and of the members that it reaches.
    static func longestFactor(seenBy host: SimulatedHost, among hosts: [SimulatedHost]) -> Int {
        guard let view = host.node?.view else { return 1 }
        let reached = view.ring.members.filter { $0.effectiveState != .waiting && view.isReachable($0.id) }.map(\.id)
        return hosts.filter { $0.id == host.id || reached.contains($0.id) }.map(\.evictionFactor).max() ?? 1
    }

    /// Checks that a host may evict a member.
    func check(evictionOf member: Member, by host: SimulatedHost, after limit: Duration, at now: Int64) -> Violation? {
        guard let view = host.node?.view else { return nil }
        let what = "host \(host.index) evicts \(member.name)"
        let absence = now - max(lastExcuse[Pair(host: host.index, member: member.id)] ?? 0, host.started)
        guard absence >= limit.nanoseconds else {
            return Violation(
                .evictionsAreSafe, "\(what), which a majority has missed for \(Duration.nanoseconds(absence))")
        }
        for partition in member.holdings {
            let replicas = view.ring.replicas(of: partition)
            let copies = replicas.indices.count { replicas.holds(at: $0) && view.isReachable(replicas[$0]) }
            if max(replicas.holderCount, replicas.ownerCount) - copies > replicas.ownerCount / 2 {
                return Violation(.evictionsAreSafe, "\(what), and reaches only \(copies) holders of \(partition)")
            }
        }
        return nil
    }
}
