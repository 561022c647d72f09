import NodeControl
import Ring
import SimulatedNode
import StateMachines

extension World {
    /// Whether a node knows that a member was removed, or has left.
    func knowsRemoval(of member: NodeID, at index: Int) -> Bool {
        guard let membership = hosts[index].node?.exchange.membership else { return false }
        if let record = membership[member] { return !record.effectiveState.isInRing }
        return directory.enrolled[member].map(membership.hasForgotten) ?? false
    }

    /// Has an operator plan a change, and apply the plan, at a node that owns partitions and is not the member
    /// concerned: the first one from the host with the index `start` on.
    func apply(
        _ change: MembershipChange, from start: Int = 0,
        accepting risks: [MembershipPlan.Risk] = MembershipPlan.Risk.allCases
    ) {
        for index in running.filter({ $0 >= start }) + running.filter({ $0 < start }) {
            guard let node = hosts[index].node, node.id != change.member,
                node.exchange.membership[node.id]?.effectiveState.isPlaced == true, let plan = try? node.plan([change])
            else { continue }
            commit(PlanCommit(plan.token, accepting: Set(risks).intersection(plan.risks.keys)), at: hosts[index])
            return
        }
    }

    /// Sends an operator's order to the node of a host, if one is running. Returns the number of the request.
    @discardableResult
    func commit(_ order: PlanCommit, at host: SimulatedHost) -> UInt64 {
        if let plan = try? host.node?.plan(order.token.changes), order.acceptedRisks.isSuperset(of: plan.risks.keys) {
            evidence.changes.note(plan, in: ring)
        }
        let request = evidence.changes.add(order)
        deliver(.node(.commit(order, request: request)), to: host, life: host.life)
        return request
    }

    /// Sends an operator's word about lost data to the node of a host.
    func operate(_ action: StoreLoss.Action, at host: SimulatedHost) {
        report("an operator tells host \(host.index): \(action.rawValue)")
        deliver(.loss(action), to: host, life: host.life)
    }

    /// The merged memberships of all running nodes: a single node may have an old record of another.
    var mergedMembership: Membership? {
        var merged: Membership?
        for host in hosts {
            guard let node = host.node else { continue }
            if merged?.merge(node.exchange.membership) == nil {
                merged = node.exchange.membership
            }
        }
        return merged
    }
}
