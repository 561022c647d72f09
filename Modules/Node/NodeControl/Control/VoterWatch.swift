import NodeRequests
import PlantedBugs
import Ring
import StateMachines

/// The members that do not vote, because they are catching up. One that has restarted counts as such until it says
/// otherwise in an exchange, and is asked until then.
struct VoterWatch {
    private static let interval: Duration = .milliseconds(500)

    private(set) var abstaining: [NodeID] = []
    private(set) var nextDeadline: Instant?

    /// Notes what a member has said in an exchange.
    mutating func heard(from node: NodeID, isCatchingUp: Bool, at now: Instant) {
        abstaining.removeAll { $0 == node }
        if isCatchingUp { abstaining.append(node) }
        nextDeadline = abstaining.isEmpty ? nil : nextDeadline ?? now.advanced(by: Self.interval)
    }

    /// Notes the members that have restarted since an earlier ring.
    mutating func follow(_ ring: HashRing, after earlier: HashRing, own: NodeID, at now: Instant) {
        for member in ring.members where member.id != own {
            guard let index = earlier.index(of: member.id), earlier.members[Int(index)].bootID != member.bootID else {
                continue
            }
            heard(from: member.id, isCatchingUp: true, at: now)
        }
    }

    /// Returns the members to ask now.
    mutating func expire(in view: ClusterView, at now: Instant) -> [NodeID] {
        guard let deadline = nextDeadline, deadline <= now else { return [] }
        abstaining.removeAll { view.ring.index(of: $0) == nil }
        nextDeadline = abstaining.isEmpty ? nil : now.advanced(by: Self.interval)
        return abstaining.filter { view.isReachable($0) }
    }

    /// Returns whether a partition lacks a majority of voters because a replica is down, and others wait for its
    /// copies. While all can be reached, catching up ends by itself. O(partitions).
    func lacksVoters(in view: ClusterView) -> Bool {
        if PlantedBug.quorumCountsNonVoters.isPlanted { return false }
        guard !abstaining.isEmpty || view.standing.doubted != nil else { return false }
        let others: [MemberIndex] = abstaining.compactMap { view.ring.index(of: $0) }
        return view.ring.partitions.contains { partition in
            !view.ring.replicas(of: partition).allSatisfy { view.isReachable($0) }
                && !view.hasMajority(of: partition) { member in
                    view.isReachable(member)
                        && !(member == view.ownIndex ? view.standing.doubts(partition) : others.contains(member))
                }
        }
    }
}
