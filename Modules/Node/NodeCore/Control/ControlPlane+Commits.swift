import PlantedBugs
public import Ring
import StateMachines

extension ControlPlane {
    /// Returns what changes to the membership would do. O(members × partitions).
    public func plan(_ changes: [MembershipChange]) throws(MembershipPlan.Failure) -> MembershipPlan {
        try plan(changes, for: membership)
    }

    private func plan(
        _ changes: [MembershipChange], for membership: Membership
    ) throws(MembershipPlan.Failure) -> MembershipPlan {
        let view = view
        // What happens to a member that is replaced depends on whether it can be reached now.
        let changes = changes.map { change in
            guard case .replace(let old, let new, _) = change else { return change }
            return .replace(old, with: new, isAlive: view.isReachable(old))
        }
        return try MembershipPlan(changes, to: membership, configuration: configuration.ring, after: view.ring) {
            view.isReachable($0)
        }
    }

    /// Applies the changes of a plan, if it still holds. Answers once they are on disk.
    func commit(_ order: PlanCommit, request: UInt64, into effects: inout Effects<ControlEffect>) {
        // Before this node has heard from the others, it may know only older directives, which theirs would override.
        guard !startup.isWaiting, !unwrittenCommits.isFull else {
            effects.emit(.answerCommit(.notReady, request: request))
            return
        }
        do throws(MembershipPlan.Failure) {
            let plan = try plan(order.token.changes, for: durableMembership.pending)
            if plan.token != order.token, !PlantedBug.stalePlanIsApplied.isPlanted {
                effects.emit(.answerCommit(.outdated(plan), request: request))
            } else if !order.acceptedRisks.isSuperset(of: plan.risks.keys), !PlantedBug.commitIgnoresRisks.isPlanted {
                effects.emit(.answerCommit(.refused(plan), request: request))
            } else {
                durableMembership.apply(plan)
                unwrittenCommits.add(request, plan)
                durableMembership.write(into: &effects)
            }
        } catch {
            effects.emit(.answerCommit(isUnwritten(error) ? .notWritten : .impossible(error), request: request))
        }
    }

    /// Whether a change is impossible only because of an earlier one that is not on disk yet.
    private func isUnwritten(_ failure: MembershipPlan.Failure) -> Bool {
        guard case .notAMember(let change) = failure else { return false }
        // Only the member itself says that it has left, and it cannot take that back.
        if case .stay = change { return false }
        return membership[change.member]?.effectiveState.isInRing ?? false
    }

    /// Answers the requests whose changes are on disk now.
    func answerWrittenCommits(into effects: inout Effects<ControlEffect>) {
        for (request, plan) in unwrittenCommits.takeAll(in: membership) {
            effects.emit(.answerCommit(.applied(plan), request: request))
        }
    }

    /// Answers all requests whose changes are not on disk, because it has failed.
    func answerUnwrittenCommits(into effects: inout Effects<ControlEffect>) {
        for request in unwrittenCommits.takeAll() {
            effects.emit(.answerCommit(.notWritten, request: request))
        }
    }
}
