import Ring

/// An operator's order to apply the changes of a ``MembershipPlan``.
package struct PlanCommit: Hashable, Sendable {
    /// The token of the plan.
    package let token: PlanToken
    /// The risks that the operator accepts.
    package let acceptedRisks: Set<MembershipPlan.Risk>

    /// Creates an order.
    package init(_ token: PlanToken, accepting acceptedRisks: Set<MembershipPlan.Risk> = []) {
        self.token = token
        self.acceptedRisks = acceptedRisks
    }
}

/// The result of a ``PlanCommit``.
package enum CommitOutcome: Hashable, Sendable {
    /// The changes are on this node's disk, and will reach the other members.
    case applied(MembershipPlan)
    /// Nothing has changed: the members, their weights or their zones are not those of the plan any more. This is the
    /// new plan.
    case outdated(MembershipPlan)
    /// Nothing has changed: the plan has risks that were not accepted.
    case refused(MembershipPlan)
    /// Nothing has changed: the changes are impossible now.
    case impossible(MembershipPlan.Failure)
    /// Nothing has changed: the node has just started, and may not know the members yet, or its disk is too slow.
    case notReady
    /// This node could not write its membership yet. The changes may still take effect.
    case notWritten
}
