import Causality
import PlantedBugs
import StateMachines

/// The actor and the epochs of a store's dots, which keep a dot from being issued twice (``KeyEpoch``).
struct Epochs {
    private let file: IdentityFile
    private var allocator: EpochAllocator
    /// A record with an earlier epoch may lack dots that were issued, so it needs a fresh one before its next dot.
    private var floor: UInt64

    /// Continues after the epochs of the last run.
    ///
    /// - Parameter areRecordsComplete: Whether the records have every dot that the last run has issued.
    init(file: IdentityFile, areRecordsComplete: Bool) {
        self.file = file
        allocator = EpochAllocator(resumingAt: file.identity.epochBound)
        floor = areRecordsComplete ? file.identity.epochFloor : allocator.firstOfThisRun
        if PlantedBug.uncleanStopKeepsEpochs.isPlanted { floor = file.identity.epochFloor }
        if PlantedBug.cleanStopTrustsAll.isPlanted, areRecordsComplete { floor = 1 }
    }

    var actor: NodeID { file.identity.actor }

    /// Returns the epoch of a record after something with this context is stored in it, or `nil` if it needs a fresh
    /// one and none is reserved.
    mutating func epoch(after copy: Batch.LocalCopy, incoming: CausalContext) -> UInt64? {
        let local = copy.object.map { ($0.context, copy.epoch) }
        switch KeyEpoch.forStore(by: actor, over: local, floor: floor, incoming: incoming) {
        case .keep(let epoch): return epoch
        case .fresh: return allocator.allocate(of: actor, unknownTo: incoming)
        }
    }

    /// Returns the epoch of a record into which a copy was merged. A vote that has lost takes its dots with it, so the
    /// epoch ends if this node's last dot is gone.
    mutating func epoch(after copy: Batch.LocalCopy, merging incoming: CausalContext, into merged: Object) -> UInt64? {
        if let before = copy.object, before.hasRegister, !PlantedBug.lostVoteKeepsEpoch.isPlanted {
            let own = ActorID(node: actor, epoch: copy.epoch)
            if merged.context.highestCounter(of: own) < before.context.highestCounter(of: own) {
                var known: CausalContext = merged.context
                known.merge(incoming)
                return epoch(after: Batch.LocalCopy(), incoming: known)
            }
        }
        return epoch(after: copy, incoming: incoming)
    }

    /// Makes every key get a fresh epoch before its next dot.
    mutating func abandon() {
        if PlantedBug.failedCommitKeepsEpochs.isPlanted { return }
        floor = max(floor, allocator.allocate() ?? allocator.bound)
    }

    /// Stores another actor for further dots.
    mutating func adopt(_ actor: NodeID) throws(StorageFailure) {
        // The epochs in the records belong to the old actor.
        abandon()
        try file.update { identity in
            identity.actor = actor
            identity.epochFloor = floor
        }
    }

    /// Reserves the first epochs of a run.
    mutating func reserveAtStart() throws(StorageFailure) {
        if PlantedBug.epochsAreNotReserved.isPlanted, let bound = allocator.reservation() {
            return allocator.reserved(upTo: bound)
        }
        try reserveIfDue()
    }

    /// Reserves further epochs if few are left, and stores the floor with them.
    mutating func reserveIfDue() throws(StorageFailure) {
        guard let bound = allocator.reservation() else { return }
        do throws(StorageFailure) {
            try file.update { identity in
                identity.epochBound = bound
                identity.epochFloor = floor
            }
            allocator.reserved(upTo: bound)
        } catch {
            allocator.reservationFailed()
            throw error
        }
    }
}
