import StateMachines

/// What a plan records besides its changes, so that conflicts with concurrent plans can be resolved.
extension MembershipPlan {
    /// Returns the members whose departures the operator takes responsibility for: all that `changed` has, except those
    /// that were held back in `original` and that the changes do not repeat.
    static func departures(in changed: Membership, by changes: [MembershipChange], to original: Membership) -> [Member]
    {
        changed.records.filter { record in
            record.directive.kind != .none
                && (original[record.id]?.isHeldBack == false || changes.contains { $0.isDeparture(of: record.id) })
        }
    }

    /// Returns the safeguard that a departure has after a plan.
    ///
    /// - Parameters:
    ///   - before: The member's record before the plan.
    ///   - remaining: What remains after the plan.
    ///   - holders: The holders that each partition has to keep; `nil` if the plan itself leaves fewer.
    ///   - losesLastCopy: Whether the operator has to accept that.
    ///   - isRestored: Whether every owner held its partitions before the plan.
    static func safeguard(
        of member: Member, before: Member, remaining: Safeguard, holders: Int?, losesLastCopy: Bool, isRestored: Bool
    ) -> Safeguard {
        guard member.directive.kind == .remove else { return member.state == .left ? .unconditional : remaining }
        if losesLastCopy { return .unconditional }
        let guarded: Safeguard =
            holders.map { Safeguard(members: min(UInt8($0), remaining.members), zones: 0) } ?? remaining
        guard before.directive.kind == .remove else { return guarded }
        // The operator insists on a removal that was held back. Or the member's copies were restored, so that they are
        // outdated, and nobody should ever wait for them.
        if before.isHeldBack || isRestored { return .unconditional }
        return before.directive.safeguard.value.holders == nil ? before.directive.safeguard.value : guarded
    }

    /// Notes in the record of each replacement whose place it should take, and ends the reports of earlier replacements
    /// that did not get that place.
    static func notePredecessors(of changes: [MembershipChange], to original: Membership, in changed: inout Membership)
    {
        for case .seatTaken(let id, _, _) in original.conflicts {
            changed.direct(id) { $0.with(predecessor: nil) }
        }
        for case .replace(let old, let new, _) in changes {
            changed.direct(new) { $0.with(predecessor: old) }
        }
    }
}

extension MembershipChange {
    fileprivate func isDeparture(of id: NodeID) -> Bool {
        switch self {
        case .leave, .remove, .replace: member == id
        case .stay, .setWeight, .setZone, .admit: false
        }
    }
}
