import Ring
import StateMachines

/// Remembers that another cluster with the same name has a member at this node's address.
///
/// This node may then have created its cluster on an empty disk, and the clients of the other would find no data here.
/// If the other cluster has members that this one lacks, the claim lasts until an operator ends it. Otherwise the
/// callers may be the ones without their disks, and the claim ends with their calls.
///
/// But addresses are reused. A node that has started with its data, in a cluster with members at addresses that the
/// other does not have, is not a copy of that one on empty disks. It serves, with a note.
package struct ForeignClaim: Equatable, Sendable {
    /// The member that the other cluster expects here.
    package struct Expected: Equatable, Sendable {
        let id: NodeID
        let name: String
    }

    /// The other cluster calls its missing members every few seconds, unless it has stopped.
    private static let duration: Duration = .seconds(60)

    private var member: Expected?
    private var isOnlyAboutAddress: Bool = false
    private(set) var nextDeadline: Instant?

    /// Creates the state of a node that starts, with the claim of its ``ClaimFile``.
    package init(lasting member: Expected? = nil) {
        self.member = member
    }

    /// The claim, if it has to outlast a restart.
    package var lasting: Expected? { nextDeadline == nil ? member : nil }

    /// What has happened and what to do, in a sentence without its subject; `nil` if nobody claims this node.
    package var explanation: String? {
        (isOnlyAboutAddress ? nil : member?.name).map {
            "is called as the member \($0) of another cluster with the same name, and has none of that one's data: "
                + "stop it, and start it with the disk of \($0); if that is lost, move its data directory away, and "
                + "start it with --seed and --replace \($0); if the two clusters are meant, remove \($0) from the "
                + "other, and start this node once with --accept-loss on"
        }
    }

    /// What an operator should know about a node that serves, in a sentence without its subject.
    package var note: String? {
        (isOnlyAboutAddress ? member?.name : nil).map {
            "has the address of the member \($0) of another cluster with the same name, whose clients may reach this "
                + "cluster by mistake: start \($0) at another address, or remove it from that cluster"
        }
    }

    /// Notes the membership of the other cluster, which has called a member here. It calls removed ones too.
    ///
    /// - Parameter restarted: This node, if it has started with the data of a member.
    mutating func noteCall(
        of target: NodeID, in other: Membership, own: Membership, restarted: NodeID? = nil, at now: Instant
    ) {
        guard lasting == nil else { return }
        guard let called = other[target], called.effectiveState.isInRing else {
            if member?.id == target { self = ForeignClaim() }
            return
        }
        member = Expected(id: target, name: called.name)
        isOnlyAboutAddress = restarted.map { own.hasMember(besides: $0, atAddressUnknownTo: other) } ?? false
        let lasts: Bool = !isOnlyAboutAddress && other.hasMember(besides: target, atAddressUnknownTo: own)
        nextDeadline = lasts ? nil : now.advanced(by: Self.duration)
    }

    mutating func expire(at now: Instant) {
        if let deadline = nextDeadline, deadline <= now { self = ForeignClaim() }
    }
}

extension Membership {
    fileprivate func hasMember(besides node: NodeID, atAddressUnknownTo other: Membership) -> Bool {
        let known: Set<Endpoint> = Set(other.records.filter(\.effectiveState.isInRing).map(\.endpoint))
        return records.contains { $0.id != node && $0.effectiveState.isInRing && !known.contains($0.endpoint) }
    }
}
