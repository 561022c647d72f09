import PlantedBugs
import TableEngine

/// Judges the outcomes of deliveries. A batch that fails as a whole is halved, until the failing record is alone.
struct Retries {
    struct Verdict {
        /// The number of records at the beginning of the batch that are done.
        var done: Int = 0
        var failure: String?
        /// Whether the record after those has used up its attempts.
        var givesUp: Bool = false
    }

    private let settings: TriggerSettings
    private(set) var batchSize: Int
    /// The failures since the last progress, without those that have halved the batch.
    private(set) var failures: Int = 0
    /// The records that were given up since the last one that was done.
    private(set) var skips: Int = 0
    private var suspect: TriggerPosition?
    private var attempts: Int = 0

    init(_ settings: TriggerSettings) { (self.settings, batchSize) = (settings, settings.batchSize) }

    mutating func judge(_ outcome: DeliveryOutcome, of batch: [TriggerRecord]) -> Verdict {
        switch outcome {
        case .returned(let named):
            let failed: Set<UInt64> = Set(named)
            guard failed.isSubset(of: batch.map(\.position.record)) else {
                return fail(batch, "its batchItemFailures name a record that is not in the batch")
            }
            guard let first = batch.firstIndex(where: { failed.contains($0.position.record) }) else {
                (batchSize, failures, skips) = (min(2 * batchSize, settings.batchSize), 0, 0)
                return Verdict(done: batch.count)
            }
            if PlantedBug.triggerSkipsFailedItem.isPlanted { return Verdict(done: first + 1) }
            return blame(first, in: batch, "it has named the record in batchItemFailures")
        case .failed(let reason): return fail(batch, reason)
        case .overdue: return fail(batch, "it has not finished within its timeout")
        case .interrupted(let reason):
            batchSize = (batch.count + 1) / 2
            if batch.count == 1 { failures += 1 }
            return Verdict(failure: reason)
        case .unavailable(let reason):
            failures += 1
            return Verdict(failure: reason)
        }
    }

    private mutating func fail(_ batch: [TriggerRecord], _ reason: String) -> Verdict {
        batchSize = (batch.count + 1) / 2
        return batch.count == 1 ? blame(0, in: batch, reason) : Verdict(failure: reason)
    }

    private mutating func blame(_ index: Int, in batch: [TriggerRecord], _ reason: String) -> Verdict {
        if suspect != batch[index].position { (suspect, attempts, failures) = (batch[index].position, 0, 0) }
        attempts += 1
        failures += 1
        let givesUp: Bool = attempts >= settings.attemptLimit ?? .max
        skips = (index > 0 ? 0 : skips) + (givesUp ? 1 : 0)
        return Verdict(done: index, failure: reason, givesUp: givesUp)
    }
}
