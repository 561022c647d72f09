import Causality
import PlantedBugs
import Reaping
import ReplicaHandoff
import Ring
import StateMachines
import Storage
import WireFormat

/// Decides whose generation this node follows, and whose copies it accepts, and watches whether reaping progresses.
///
/// The `Reaper` leads rounds, the ``ReapResponder`` answers them, and the `GenerationKeeper` changes the generation.
final class ReapingService {
    private let cluster: ClusterState
    private let machines: TransferHost
    private let handoff: HandoffService
    private let rollback: RollbackRecovery
    /// The highest generation that a member has answered with.
    private var reportedGeneration = ReapGeneration.first
    var handover = HandoverWatch()
    private(set) var watch: ReapingWatch

    init(_ cluster: ClusterState, handoff: HandoffService, rollback: RollbackRecovery) {
        self.cluster = cluster
        machines = handoff.machines
        self.handoff = handoff
        self.rollback = rollback
        watch = ReapingWatch(period: cluster.configuration.reaping.period)
    }

    /// The generation under which requests begin.
    var generation: ReapGeneration { machines.generations.generation }
    /// The generation of the store.
    var storedGeneration: ReapGeneration { machines.generations.stored }

    /// Whether the store has missed generations, and does not know yet. What it wrote now would go to its quarantine.
    var isSuspensionDue: Bool { machines.generations.isSuspensionDue }

    /// Passes a generation to the keeper. If it is the next one, the store enters it before any later task. If it is
    /// further ahead, a revalidation begins.
    func advance(to generation: ReapGeneration, at now: Instant, into effects: inout Effects<ControlEffect>) {
        for effect in machines.receive(.generationSeen(generation), by: .generations, at: now) {
            carryOut(ofKeeper: effect, at: now, into: &effects)
        }
    }

    /// Carries out an effect of the `GenerationKeeper`.
    func carryOut(ofKeeper effect: TransferEffect, at now: Instant, into effects: inout Effects<ControlEffect>) {
        handoff.carryOut(effect, of: .generations, at: now, into: &effects)
        // If only the store was restored, the node's record does not show that.
        if effect == .observe(.reaping(.revalidating(hasMissedGenerations: true))),
            handoff.inventory?.mayLackRecords != true, cluster.isInRing
        {
            rollback.recover(at: now, into: &effects)
        }
    }

    /// Returns whether the store can merge entries from another node. If not, one of the two may have gone back in
    /// time, which an exchange shows.
    func isInStep(_ entries: [TransferEntry]) -> Bool {
        entries.allSatisfy { $0.generation.overlaps(cluster.view.generation) } || PlantedBug.oldCopyIsMerged.isPlanted
    }

    /// Delays reaping if the node that offers or delivers copies has left or was removed.
    func noteHandover(by node: NodeID, at now: Instant) {
        let membership = cluster.membership
        guard membership[node]?.effectiveState.isInRing == false else { return }
        handover.heard(node, at: now) { membership[$0] != nil }
    }

    /// Notes the generation in a node's answer to an exchange, whose membership has been merged.
    func noteGeneration(
        in answer: MembershipExchange, of node: NodeID, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        guard cluster.durable.pending[node]?.effectiveState.isInRing == true else { return }
        // A store that the rounds do not poll must fall behind, or it would never be revalidated.
        guard isPolled(under: answer.membership) || !answer.generation.overlaps(cluster.view.generation) else { return }
        reportedGeneration = max(reportedGeneration, answer.generation)
        followReportedGeneration(at: now, into: &effects)
    }

    /// Passes on the highest generation that a member has reported, once the membership that came with it is in effect.
    /// Under an earlier one, a revalidation would not know whom to ask.
    func followReportedGeneration(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard cluster.durable.isOnDisk, reportedGeneration > storedGeneration else { return }
        advance(to: reportedGeneration, at: now, into: &effects)
    }

    /// Notes whether the rounds make progress. Only this node's problems depend on that.
    func watchProgress(at now: Instant) {
        // A pause and a member that is down are problems of their own, and the next round after them starts afresh.
        // While feeds are read, each owner keeps tombstones for a slightly different time.
        let isBlocked =
            !machines.reaper.blockers.isEmpty && !machines.reaper.isPaused
            && machines.store?.changes.reapableThrough ?? .max == .max
            && !cluster.reachability.unreachable.contains { cluster.view.ring.index(of: $0) != nil }
        watch.note(isBlocked: isBlocked, reapedCount: machines.reaper.reapedCount, at: now)
    }

    /// Returns whether rounds under a membership poll this node. If that has another record of it, they may poll a
    /// clone in its place.
    private func isPolled(under other: Membership) -> Bool {
        guard let record = other[cluster.own], record.effectiveState.isInRing else { return false }
        return record == cluster.ownRecord || PlantedBug.cloneFollowsGenerations.isPlanted
    }
}
