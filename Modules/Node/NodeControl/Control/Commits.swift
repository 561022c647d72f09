import PlantedBugs
import Ring
import StateMachines

/// Applies the plans of operators. Answers each request once its changes are on disk, or the disk has failed.
final class Commits {
    private typealias Entry = (request: UInt64, plan: MembershipPlan)

    /// The maximum number of requests that wait for a slow disk.
    private static let limit = 64

    private let cluster: ClusterState
    private var unwritten: [Entry] = []

    init(_ cluster: ClusterState) {
        self.cluster = cluster
    }

    /// Applies the changes of a plan, if it still holds.
    func commit(_ order: PlanCommit, request: UInt64, into effects: inout Effects<ControlEffect>) {
        // Before this node has heard from the others, it may know only older directives, which theirs would override.
        guard !cluster.startup.awaitsPeers, unwritten.count < Self.limit else {
            effects.emit(.answerCommit(.notReady, request: request))
            return
        }
        do throws(MembershipPlan.Failure) {
            let plan = try cluster.plan(
                order.token.changes, balancingTables: order.token.balancesTables, for: cluster.merged)
            if plan.token != order.token, !PlantedBug.stalePlanIsApplied.isPlanted {
                effects.emit(.answerCommit(.outdated(plan), request: request))
            } else if !order.acceptedRisks.isSuperset(of: plan.risks.keys), !PlantedBug.commitIgnoresRisks.isPlanted {
                effects.emit(.answerCommit(.refused(plan), request: request))
            } else {
                cluster.durable.apply(plan)
                unwritten.append((request, plan))
                cluster.durable.write(into: &effects)
            }
        } catch {
            effects.emit(.answerCommit(isUnwritten(error) ? .notWritten : .impossible(error), request: request))
        }
    }

    /// Answers the requests whose changes are on disk now.
    func answerWritten(into effects: inout Effects<ControlEffect>) {
        let membership = cluster.membership
        func isWritten(_ entry: Entry) -> Bool {
            if PlantedBug.earlierWriteConfirmsCommit.isPlanted { return true }
            return membership.includes(entry.plan.result)
        }
        for (request, plan) in unwritten.filter(isWritten) {
            effects.emit(.answerCommit(.applied(plan), request: request))
        }
        unwritten.removeAll(where: isWritten)
    }

    /// Answers all requests that wait for the disk, because it has failed.
    func answerUnwritten(into effects: inout Effects<ControlEffect>) {
        for (request, _) in unwritten {
            effects.emit(.answerCommit(.notWritten, request: request))
        }
        unwritten = []
    }

    /// Whether a change is impossible only because of an earlier one that is not on disk yet.
    private func isUnwritten(_ failure: MembershipPlan.Failure) -> Bool {
        guard case .notAMember(let change) = failure else { return false }
        // Only the member itself says that it has left, and it cannot take that back.
        if case .stay = change { return false }
        return cluster.membership[change.member]?.effectiveState.isInRing ?? false
    }
}
