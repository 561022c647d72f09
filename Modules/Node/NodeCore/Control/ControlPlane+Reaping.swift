import Causality
import PlantedBugs
import Reaping
import ReplicaHandoff
import Ring
import StateMachines
import WireFormat

extension ControlPlane {
    /// Serves a request of a round's leader, which may be this node. Returns `false` if their memberships differ,
    /// or a former member is still handing over.
    ///
    /// The start of a node changes its record, so only one of several nodes with copies of a disk can take part.
    func serve(
        _ request: ReapRequest, under epoch: RingEpoch, _ ticket: ControlTicket, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) -> Bool {
        switch request {
        case .poll(let generation, let sequence):
            let agrees = membership.epoch == epoch && durableMembership.pending.epoch == epoch
            guard agrees || PlantedBug.roundIgnoresMembership.isPlanted else { return false }
            guard handover.member == nil else { return false }
            notify(.generationSeen(generation), .generations, at: now, into: &effects)
            // The store answers after it has stored the generation.
            effects.emit(.storage(.inspect(.survey(since: sequence)), ticket))
        case .confirm(let entries):
            effects.emit(.storage(.reaping(.confirm(entries)), ticket))
        case .drop(let entries):
            effects.emit(.storage(.reaping(.drop(entries)), ticket))
        }
        return true
    }

    /// Notes the generation in a node's answer to an exchange, whose membership has been merged.
    func noteGeneration(
        in answer: MembershipExchange, of node: NodeID, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        guard durableMembership.pending[node]?.effectiveState.isInRing == true else { return }
        // A store that the rounds do not poll must fall behind, or it would never be revalidated.
        guard isPolled(under: answer.membership) || !answer.generation.overlaps(view.generation) else { return }
        reportedGeneration = max(reportedGeneration, answer.generation)
        followReportedGeneration(at: now, into: &effects)
    }

    /// Returns whether rounds under a membership poll this node. If that has another record of it, they may poll a
    /// clone in its place.
    private func isPolled(under other: Membership) -> Bool {
        guard let record = other[own], record.effectiveState.isInRing else { return false }
        return record == ownRecord || PlantedBug.cloneFollowsGenerations.isPlanted
    }

    /// Delays reaping if the node that offers or delivers copies has left or was removed.
    func noteHandover(by node: NodeID, at now: Instant) {
        guard membership[node]?.effectiveState.isInRing == false else { return }
        handover.heard(node, at: now) { membership[$0] != nil }
    }

    /// Passes on the highest generation that a member has reported, once the membership that came with it is in effect.
    /// Under an earlier one, a revalidation would not know whom to ask.
    func followReportedGeneration(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard durableMembership.isOnDisk, reportedGeneration > transfers.generations.stored else { return }
        notify(.generationSeen(reportedGeneration), .generations, at: now, into: &effects)
    }

    /// Returns whether the store can merge entries from another node. If not, one of the two may have gone back in
    /// time, which an exchange shows.
    func isInStep(_ entries: [TransferEntry]) -> Bool {
        entries.allSatisfy { $0.generation.overlaps(view.generation) } || PlantedBug.oldCopyIsMerged.isPlanted
    }

    /// Why the store is out of service, in a sentence; `nil` if it is not being revalidated.
    var revalidationProgress: String? {
        guard transfers.generations.isRevalidating else { return nil }
        let text = "this node's store may have values that were deleted, and is being checked against other members"
        guard !transfers.generations.isStoreFailing else {
            return "\(text); its disk is full or fails: free space, or replace it"
        }
        let names = transfers.generations.awaited.compactMap { membership[$0]?.name }.sorted()
        guard !names.isEmpty else { return text }
        return "\(text); it waits for \(names.joined(separator: ", ")): start what is down, or remove it"
    }
}
