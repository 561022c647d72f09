import Ring
import StateMachines

/// Remembers that another cluster with the same name has a member at this node's address.
///
/// This node may then have created its cluster on an empty disk, and the clients of the other would find no data here.
struct ForeignClaim {
    /// The other cluster calls its missing members every few seconds, unless it has stopped.
    private static let duration: Duration = .seconds(60)

    private var member: Member?
    private(set) var nextDeadline: Instant?

    /// What has happened and what to do, in a sentence without its subject; `nil` if nobody claims this node.
    var explanation: String? {
        (member?.name).map {
            "is called as the member \($0) of another cluster with the same name, and has none of that one's data: "
                + "stop it, and start it with the disk of \($0); if that is lost, move its data directory away, and "
                + "start it with --seed and --replace \($0); if the two clusters are meant, remove \($0) from the other"
        }
    }

    /// Notes the membership of the other cluster, which has called a member here. It calls removed ones too.
    mutating func noteCall(of target: NodeID, in membership: Membership, at now: Instant) {
        if let called = membership[target], called.effectiveState.isInRing {
            (member, nextDeadline) = (called, now.advanced(by: Self.duration))
        } else if member?.id == target {
            self = ForeignClaim()
        }
    }

    mutating func expire(at now: Instant) {
        if let deadline = nextDeadline, deadline <= now { self = ForeignClaim() }
    }
}
