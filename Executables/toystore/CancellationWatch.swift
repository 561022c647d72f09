import NodeCore

/// Tells from a member's own status that it is not going to leave, while a command waits to stop it.
///
/// The member may not have heard of its departure yet, so one status that shows it staying proves nothing.
struct CancellationWatch {
    /// How many statuses in a row the member may stay, although it reaches all members. Gossip would have told it.
    static let patience: Int = 20

    private let id: String
    private var wasLeaving: Bool = false
    private var stayingCount: Int = 0

    init(of id: String) {
        self.id = id
    }

    /// Notes the member's next status, and returns whether its departure was cancelled, or is held back.
    mutating func isCancelled(by status: ClusterStatus) -> Bool {
        guard let member = status.members.first(where: { $0.id == id }) else { return wasLeaving }
        guard member.isPresent, !member.isLeaving else {
            wasLeaving = true
            return false
        }
        stayingCount = status.members.allSatisfy { $0.reachable || !$0.isPresent } ? stayingCount + 1 : 0
        return wasLeaving || stayingCount > Self.patience
    }
}
