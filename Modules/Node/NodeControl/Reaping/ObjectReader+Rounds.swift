import Causality
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines
import Storage

/// What the store reads for the rounds of reaping.
extension ObjectReader {
    /// Lists the keys without a value, among about `limit` keys. The index has a flag for them, so few are read.
    func scanTombstones(
        _ partitions: PartitionSet, from: UInt64, limit: Int, in space: TokenSpace
    ) throws(StorageFailure) -> StorageAnswer {
        let summaries = summaries(in: space)
        let candidates = partitions.filtered { summaries[Int($0.index)].transientRecords > 0 }
        let (entries, next) = page(of: candidates, from: from, limit: limit, space)
        let reapable = changes.reapableThrough
        var found: [OfferRequest.Entry] = []
        for entry in entries where entry.isDeleted || entry.mayHaveEnded || PlantedBug.unexpiredValueIsReaped.isPlanted
        {
            if entry.sequence <= reapable || entry.isClosed, try hasNoValue(entry) {
                found.append(OfferRequest.Entry(entry))
            }
        }
        return .scanned(found, next: next)
    }

    /// Returns the state of the store, for a poll, a revalidation or a node that catches up. O(partitions).
    func survey(since sequence: UInt64, in space: TokenSpace) -> StoreSurvey {
        // In this order: the rest must include everything that was accepted under earlier generations.
        let generation = generation
        let summaries = summaries(in: space)
        let used = PartitionSet.all(of: summaries.count).filtered {
            summaries[Int($0.index)].records > 0 || summaries[Int($0.index)].newestSequence > sequence
        }
        var survey = StoreSurvey(
            generation: generation, condition: isSuspended ? .suspended : isComplete ? .sound : .incomplete,
            incidents: incidents, sequence: summaries.lazy.map(\.newestSequence).max() ?? 0, used: used)
        survey.hasRegisters = hasRegisters
        survey.hasGroups = hasGroups
        return survey
    }

    /// Returns the indices of the entries that are not stored in exactly that state, still have a value, or are kept
    /// for feeds.
    func unconfirmedIndices(among wanted: [OfferRequest.Entry]) throws(StorageFailure) -> [Int] {
        let reapable = changes.reapableThrough
        var indices: [Int] = []
        for (index, entry) in wanted.enumerated() {
            let stored = entries(of: entry.token)
            var isConfirmed = stored.contains { $0.hash == entry.hash && ($0.sequence <= reapable || $0.isClosed) }
            // Recovery may have kept an older record of the key, which would be left after the drop.
            for record in stored where isConfirmed { isConfirmed = try hasNoValue(record) }
            if !isConfirmed { indices.append(index) }
        }
        return indices
    }
}
