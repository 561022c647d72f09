import Ring
public import StateMachines

extension ControlPlane {
    /// What an operator should know about the membership, in a sentence each: too few copies or zones, and changes that
    /// do not take effect. Empty in a healthy cluster.
    public var notes: [String] {
        let absence = isInRing ? nil : "the node that answers is not a member any more: it has left, or was removed"
        return [absence, redundancy].compactMap(\.self) + membership.conflicts.map(membership.explain)
            + [eviction.obstacle?.description, lateHandover].compactMap(\.self)
    }

    private var lateHandover: String? {
        handover.member.flatMap { membership[$0] }.map {
            "\($0.name) is not a member any more, but still hands over copies: reaping waits for it, for up to an hour"
        }
    }

    /// Returns for how long this node has been unable to reach a member, or `nil` if it can, or has never tried.
    public func downtime(of member: NodeID, at now: Instant) -> Duration? {
        guard view.ring.index(of: member) != nil, !view.isReachable(member) else { return nil }
        return reachability.lostSince(member).map { .nanoseconds($0.nanoseconds(to: now)) }
    }

    private var redundancy: String? {
        let replicas = configuration.ring.replicas
        let placed = view.ring.members.filter(\.effectiveState.isPlaced)
        if placed.isEmpty { return Wording.noMemberRemains }
        if placed.count < replicas {
            return "\(Wording.count(placed.count, "copy", "copies")) of each key: "
                + "\(Wording.count(replicas - placed.count, "more member is", "more members are")) needed for \(replicas)"
        }
        // With three zones, none has a majority of the copies.
        let (zones, needed) = (Set(placed.map(\.effectiveZone)), min(replicas, 3))
        guard zones != [""], zones.count < needed else { return nil }
        return
            "the \(replicas) copies of each key are in \(Wording.count(zones.count, "zone")), so several can fail "
            + "together: \(Wording.count(needed - zones.count, "more zone is", "more zones are")) needed"
    }
}
