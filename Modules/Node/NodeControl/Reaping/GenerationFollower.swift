import Causality
import NodeRequests
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines

/// Follows the reap generations that members report in exchanges of memberships. So a node that has missed the polls of
/// a round learns of it.
final class GenerationFollower {
    private let cluster: ClusterState
    private let background: BackgroundWork
    /// The highest generation that a member has answered with.
    private var reportedGeneration = ReapGeneration.first

    init(_ cluster: ClusterState, background: BackgroundWork) {
        self.cluster = cluster
        self.background = background
    }

    /// The generation of the store.
    var storedGeneration: ReapGeneration { background.machines.generations.stored }

    /// Notes the generation in a node's answer to an exchange, whose membership has been merged.
    func noteGeneration(
        in answer: MembershipExchange, of node: NodeID, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        guard cluster.merged[node]?.effectiveState.isInRing == true else { return }
        // A store that the rounds do not poll must fall behind, or it would never be revalidated.
        guard isPolled(under: answer.membership) || !answer.generation.overlaps(cluster.view.generation) else { return }
        reportedGeneration = max(reportedGeneration, answer.generation)
        followReportedGeneration(at: now, into: &effects)
    }

    /// Passes on the highest generation that a member has reported, once the membership that came with it is in effect.
    /// Under an earlier one, a revalidation would not know whom to ask.
    func followReportedGeneration(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard cluster.durable.isOnDisk, reportedGeneration > storedGeneration else { return }
        background.noteGeneration(reportedGeneration, at: now, into: &effects)
    }

    /// Returns whether rounds under a membership poll this node. If that has another record of it, they may poll a
    /// clone in its place.
    private func isPolled(under other: Membership) -> Bool {
        guard let record = other[cluster.own], record.effectiveState.isInRing else { return false }
        return record == cluster.ownRecord || PlantedBug.cloneFollowsGenerations.isPlanted
    }
}
