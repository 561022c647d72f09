import Causality
import PlantedBugs
import Reaping
import ReplicaHandoff
import Ring
import StateMachines
import WireFormat

/// This node's part in reaping, around the `Reaper` and the `GenerationKeeper`: which rounds it takes part in, whose
/// generation it follows, and whose copies it accepts.
final class ReapingService {
    private let cluster: ClusterState
    private let machines: TransferHost
    private let handoff: HandoffService
    private let rollback: RollbackRecovery
    /// The number from which this start counts `StoreSurvey.incidents`.
    private let firstIncident: UInt64
    /// The highest generation that a member has answered with.
    private var reportedGeneration = ReapGeneration.first
    var handover = HandoverWatch()
    private(set) var watch: ReapingWatch

    init(_ cluster: ClusterState, handoff: HandoffService, rollback: RollbackRecovery, seed: UInt64) {
        self.cluster = cluster
        machines = handoff.machines
        self.handoff = handoff
        self.rollback = rollback
        var generator = SeededGenerator(seed: seed)
        firstIncident = generator.next()
        watch = ReapingWatch(period: cluster.configuration.reaping.period)
    }

    /// The generation under which requests begin.
    var generation: ReapGeneration { machines.generations.generation }
    /// The generation of the store.
    var storedGeneration: ReapGeneration { machines.generations.stored }

    /// Carries out an effect of the reaper or of the keeper.
    func carryOut(
        _ effect: TransferEffect, of kind: TransferKind, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        if case .send(.reap(let request, let epoch), cluster.own, let ticket) = effect {
            guard let task = admitAndAdvance(request, under: epoch, at: now, into: &effects) else {
                return notify(.failed(ticket), kind, at: now, into: &effects)
            }
            return handoff.submit(task, .transfer(kind, ticket), at: now, into: &effects)
        }
        handoff.carryOut(effect, of: kind, at: now, into: &effects)
        // If only the store was restored, the node's record does not show that.
        if effect == .observe(.reaping(.revalidating(hasMissedGenerations: true))),
            handoff.inventory?.mayLackRecords != true, cluster.isInRing
        {
            rollback.recover(at: now, into: &effects)
        }
    }

    /// Returns the task that answers a round's leader, which may be this node. Returns `nil` if their memberships
    /// differ, or a former member is still handing over.
    ///
    /// A poll also advances the generation. The start of a node changes its record, so only one of several nodes with
    /// copies of a disk can take part.
    func admitAndAdvance(
        _ request: ReapRequest, under epoch: RingEpoch, at now: Instant, into effects: inout Effects<ControlEffect>
    ) -> StorageTask? {
        if case .poll(let generation, _) = request {
            guard mayAnswerPoll(under: epoch) else { return nil }
            // This queues the step to the generation (`enterNextGeneration`), so the survey below already shows it.
            notify(.generationSeen(generation), .generations, at: now, into: &effects)
        }
        return request.task
    }

    private func mayAnswerPoll(under epoch: RingEpoch) -> Bool {
        let agrees = cluster.membership.epoch == epoch && cluster.durable.pending.epoch == epoch
        return (agrees || PlantedBug.roundIgnoresMembership.isPlanted) && handover.member == nil
    }

    /// Adds to a survey what the store does not know: which start this is, and the epoch that all shards use.
    /// The store counts its incidents from 0 at each start, so a leader would not notice a restart between two surveys.
    func addingStartAndEpoch(to answer: StorageAnswer) -> StorageAnswer {
        guard case .inspected(.surveyed(var survey)) = answer else { return answer }
        survey.incidents &+= firstIncident
        if cluster.view.hasAtomicOperations { survey.adoptedEpoch = cluster.publisher.adopted.epoch }
        return .inspected(.surveyed(survey))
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
        notify(.generationSeen(reportedGeneration), .generations, at: now, into: &effects)
    }

    /// Notes whether the rounds make progress. Only this node's problems depend on that.
    func watchProgress(at now: Instant) {
        // A pause and a member that is down are problems of their own, and the next round after them starts afresh.
        let isBlocked =
            !machines.reaper.blockers.isEmpty && !machines.reaper.isPaused
            && !cluster.reachability.unreachable.contains { cluster.view.ring.index(of: $0) != nil }
        watch.note(isBlocked: isBlocked, reapedCount: machines.reaper.reapedCount, at: now)
    }

    /// Returns whether rounds under a membership poll this node. If that has another record of it, they may poll a
    /// clone in its place.
    private func isPolled(under other: Membership) -> Bool {
        guard let record = other[cluster.own], record.effectiveState.isInRing else { return false }
        return record == cluster.ownRecord || PlantedBug.cloneFollowsGenerations.isPlanted
    }

    private func notify(
        _ event: TransferEvent, _ kind: TransferKind, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        for effect in machines.receive(event, by: kind, at: now) {
            carryOut(effect, of: kind, at: now, into: &effects)
        }
    }
}
