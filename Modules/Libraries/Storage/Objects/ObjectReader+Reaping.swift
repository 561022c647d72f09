import Causality
import PlantedBugs
import Synchronization

/// What the reaping of tombstones reads.
extension ObjectReader {
    /// The store's generation. Get it before the objects that are to carry it.
    package var generation: ReapGeneration { ReapGeneration(shared.generation.load(ordering: .acquiring)) }

    /// The sequence number at which the store has entered its ``generation``.
    package var generationSequence: UInt64 { shared.generationSequence.load(ordering: .acquiring) }

    /// Returns the sequence number from which on values are too young to have been reaped in a cluster with this
    /// generation: they were written in it, or in the one before it. A round takes four.
    package func firstYoungSequence(under cluster: ReapGeneration) -> UInt64 {
        let own = generation
        guard own.overlaps(cluster) else { return .max }
        return shared.starts.withLock { cluster > own ? $0.current : $0.previous }
    }

    /// Whether the store may have values that were deleted and reaped. Until other nodes have vouched for its copies,
    /// it neither serves nor accepts any.
    package var isSuspended: Bool { shared.isSuspended.load(ordering: .acquiring) }

    /// Returns why a copy that was read under a generation must not be stored, or `nil` if it may be.
    ///
    /// Reaping rests on this check, which every copy from another node passes.
    func refusal(ofCopyFrom other: ReapGeneration) -> StoreRefusal? {
        if isSuspended { return .suspended }
        return generation.overlaps(other) || PlantedBug.oldCopyIsMerged.isPlanted ? nil : .otherGeneration
    }

    /// How often the store may have forgotten something since it was opened: failed commits, and rebuilt copies.
    package var incidents: UInt64 { shared.incidents.load(ordering: .acquiring) }

    /// The number of keys that were reaped since the store was opened, although they had a value, or had been written
    /// within the last four generations. A correct round reaps neither.
    package var unprovenReaps: UInt64 { shared.unprovenReaps.load(ordering: .relaxed) }

    /// Whether the index has all records of the log. Otherwise, one that is missing now may be back after a restart.
    package var isComplete: Bool { !mayLackRecords && !hasUnreadLog }

    /// The number of objects in quarantine.
    package var quarantinedCount: Int { engine.usage(of: .quarantine, tokens: 0...UInt64.max).records }

    /// Returns whether an object has only tombstones, and values that have certainly expired. Reads the disk unless the
    /// index says that it is deleted.
    package func hasNoValue(_ entry: IndexEntry) throws(StorageFailure) -> Bool {
        guard !entry.isDeleted else { return true }
        var time = UInt64(shared.endedBy.load(ordering: .relaxed)) * 1000
        if PlantedBug.unexpiredValueIsReaped.isPlanted { time = .max }
        return try objects(of: [entry])[0]?.object.isDeleted(at: time) ?? false
    }
}
