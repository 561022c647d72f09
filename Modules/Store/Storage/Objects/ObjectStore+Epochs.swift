import Causality
import PlantedBugs
public import StateMachines

/// The actor and the epochs of new dots.
extension ObjectStore {
    /// Starts to accept clients' writes, if ``Configuration/rejectsWritesAtStart`` has prevented it.
    public func acceptWrites() {
        isHoldingBack = false
    }

    /// Changes the actor of new dots. This is needed if the node's data was rolled back to an older state (a restored
    /// backup, or a clone of the disk): the node may already have issued the next dots of the old actor.
    ///
    /// No client's write is accepted until the actor is on disk. Each commit tries to store it again.
    public func take(actor: NodeID) {
        actorToTake = actor
        adoptActor()
    }

    func adoptActor() {
        guard let actor = actorToTake else { return }
        do throws(StorageFailure) {
            // The epochs in the records belong to the old actor.
            abandonEpochs()
            try identity.update { identity in
                identity.actor = actor
                identity.epochFloor = epochFloor
            }
            actorToTake = nil
        } catch {
            // Writes are rejected until the actor is stored.
        }
    }

    /// Makes every key get a fresh epoch before its next dot.
    func abandonEpochs() {
        if PlantedBug.failedCommitKeepsEpochs.isPlanted { return }
        epochFloor = max(epochFloor, epochs.allocate() ?? epochs.bound)
    }

    func epoch(after copy: LocalCopy, incoming: CausalContext) -> UInt64? {
        let rule = KeyEpoch.forStore(
            by: identity.identity.actor, over: copy.object.map { ($0.context, copy.epoch) }, floor: epochFloor,
            incoming: incoming)
        switch rule {
        case .keep(let epoch): return epoch
        case .fresh: return epochs.allocate(of: identity.identity.actor, unknownTo: incoming)
        }
    }

    /// Reserves the first epochs after a start. If the disk does not store this yet, copies are still served and
    /// merged.
    func reserveEpochs() {
        guard let bound = epochs.reservation() else { return }
        if PlantedBug.epochsAreNotReserved.isPlanted { return epochs.reserved(upTo: bound) }
        reserve(upTo: bound)
        // The new floor is not on disk, so the next start must not trust the old one.
        if epochs.bound < bound { engine.denyCleanStop() }
    }

    func reserve(upTo bound: UInt64) {
        do throws(StorageFailure) {
            try keep(bound)
            epochs.reserved(upTo: bound)
        } catch {
            // Writes of new keys are rejected once the reserved epochs are used up. Until then, each commit tries
            // again.
            epochs.reservationFailed()
        }
    }

    /// Stores the bound of the epochs that may be used, and the floor below which records need a fresh one.
    func keep(_ bound: UInt64) throws(StorageFailure) {
        try identity.update { identity in
            identity.epochBound = bound
            identity.epochFloor = epochFloor
        }
    }
}
