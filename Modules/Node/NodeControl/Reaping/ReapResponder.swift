import Causality
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines

/// A member's side of a round of reaping: it answers the requests of the leader, which may be this node.
///
/// ```
///   poll ─────► same membership? ──► enter the generation ────► survey ──► surveyed
///   confirm ──► compare the tombstones with the store ───────────────────► confirmed
///   drop ─────► remove them from the store ──────────────────────────────► dropped
/// ```
final class ReapResponder {
    private let cluster: ClusterState
    /// The random number from which this start counts `StoreSurvey.incidents`. The store counts from 0 at each start,
    /// so without it, a leader would not notice a restart between two surveys.
    private let firstIncident: UInt64
    var handover: HandoverWatch = HandoverWatch()

    init(_ cluster: ClusterState, seed: UInt64) {
        self.cluster = cluster
        var generator = SeededGenerator(seed: seed)
        firstIncident = generator.next()
    }

    /// What a member does for a request, in this order. The store works in order, so a survey shows the generation.
    struct Work {
        /// The generation that the store enters, if that is its next one.
        var generationToEnter: ReapGeneration?
        /// The task whose result is the answer.
        let task: StorageTask
    }

    /// Returns what this node does for a request, or `nil` if it refuses.
    func work(for request: ReapRequest, under epoch: RingEpoch) -> Work? {
        switch request {
        case .poll(let generation, let sequence):
            guard mayAnswerPoll(under: epoch) else { return nil }
            return Work(generationToEnter: generation, task: .inspect(.survey(since: sequence)))
        case .confirm(let entries):
            return Work(task: .reaping(.confirm(entries)))
        case .drop(let entries):
            return Work(task: .reaping(.drop(entries)))
        }
    }

    /// Returns whether this node has exactly the leader's membership, and no former member is still handing over.
    ///
    /// The start of a node changes its record, so only one of several nodes with copies of a disk can take part.
    private func mayAnswerPoll(under epoch: RingEpoch) -> Bool {
        let agrees = cluster.membership.epoch == epoch && cluster.merged.epoch == epoch
        return (agrees || PlantedBug.roundIgnoresMembership.isPlanted) && handover.member == nil
    }

    /// Adds to a survey for another node what the store does not know: which start this is, and the epoch that all
    /// shards use.
    func addingNodeState(to survey: StoreSurvey) -> StoreSurvey {
        var survey: StoreSurvey = survey
        survey.incidents &+= firstIncident
        survey.adoptedEpoch = cluster.adopted.epoch
        return survey
    }

    /// Delays reaping if the node that offers or delivers copies has left or was removed.
    func noteHandover(by node: NodeID, at now: Instant) {
        let membership = cluster.membership
        guard membership[node]?.effectiveState.isInRing == false else { return }
        handover.heard(node, at: now) { membership[$0] != nil }
    }
}
