import Causality
import ReplicaHandoff
import Ring
import StateMachines
import Storage

/// What the store reads for the rounds of reaping.
extension ObjectReader {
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
        return survey
    }

    /// Answers which of these entries are not stored in exactly that state, still have a value, or are kept for feeds.
    func confirm(_ wanted: [OfferRequest.Entry]) throws(StorageFailure) -> ReapAnswer {
        let reapable = changes.reapableThrough
        var indices: [Int] = []
        for (index, entry) in wanted.enumerated() {
            let stored = entries(of: entry.token)
            var isConfirmed = stored.contains { $0.hash == entry.hash && $0.sequence <= reapable }
            // Recovery may have kept an older record of the key, which would be left after the drop.
            for record in stored where isConfirmed { isConfirmed = try hasNoValue(record) }
            if !isConfirmed { indices.append(index) }
        }
        return .unconfirmed(indices)
    }
}
