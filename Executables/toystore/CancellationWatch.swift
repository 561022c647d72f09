import ClusterMessages

/// Tells from a member's own status that it is not going to leave, while a command waits to stop it.
///
/// The member may not have heard of its departure yet, so one status that shows it staying proves nothing.
struct CancellationWatch {
    /// How many statuses in a row the member may stay, although it reaches all members. Gossip would have told it.
    static let patience: Int = 20

    private enum Phase {
        /// The member has stayed in this number of statuses in a row in which it reached all members.
        case notSeenLeaving(count: Int)
        case seenLeaving
    }

    private var phase: Phase = .notSeenLeaving(count: 0)

    /// Notes the member's next status, and returns whether its departure was cancelled, or is held back.
    mutating func isCancelled(by status: ClusterStatus) -> Bool {
        if status.members.contains(where: { $0.id == status.`self` && ($0.isLeaving || !$0.isPresent) }) {
            phase = .seenLeaving
            return false
        }
        guard case .notSeenLeaving(let earlier) = phase else { return true }
        let count: Int = status.members.allSatisfy { $0.reachable || !$0.isPresent } ? earlier + 1 : 0
        phase = .notSeenLeaving(count: count)
        return count > Self.patience
    }
}
