import Ring
import StateMachines

/// The partitions of which an ``OutboundTransfer`` may have entries to hand off, and when each is pushed next.
///
/// ```
///   schedule, delay ──► due ── takeDue ──► being pushed ──┬── remove
///                        ▲                                ├── schedule, delay: due again
///                        └── schedule, delay ── parked ◄──┘ park
/// ```
struct PushQueue: Sendable {
    /// All of them: those that are due, being pushed or parked.
    private(set) var pending: PartitionSet
    /// Those that wait until an owner can be reached, or until all shards use the current view.
    private(set) var parked: PartitionSet
    /// Those that wait for a time or a free slot, by partition index.
    private var due = DeadlineQueue()
    private var backoffs: [PartitionID: Backoff] = [:]

    init(partitionCount: Int) {
        pending = .none(of: partitionCount)
        parked = .none(of: partitionCount)
    }

    /// The earliest time at which a partition is due.
    var nextDeadline: Instant? { due.earliest }

    mutating func schedule(_ partition: PartitionID, at instant: Instant) {
        pending.insert(partition)
        parked.remove(partition)
        due.set(instant, for: partition.index)
    }

    /// Schedules a partition after its backoff, which grows each time.
    mutating func delay(
        _ partition: PartitionID, at now: Instant, _ configuration: BackoffConfiguration,
        using generator: inout SeededGenerator
    ) {
        let end = backoffs[partition, default: Backoff()].fail(at: now, configuration, using: &generator)
        schedule(partition, at: end)
    }

    /// Makes the next delay of a partition the shortest one.
    mutating func resetBackoff(of partition: PartitionID) {
        backoffs[partition] = nil
    }

    /// Resets the backoff of some partitions, and makes those due now that wait for its end.
    mutating func endBackoffs(at now: Instant, where isIncluded: (PartitionID) -> Bool) {
        guard !backoffs.isEmpty else { return }
        for partition in pending where backoffs[partition] != nil && isIncluded(partition) {
            resetBackoff(of: partition)
            if due.deadline(of: partition.index) != nil { schedule(partition, at: now) }
        }
    }

    mutating func takeDue(at now: Instant) -> PartitionID? {
        due.popExpired(at: now).map { PartitionID(index: $0) }
    }

    mutating func park(_ partition: PartitionID) {
        parked.insert(partition)
    }

    /// Removes a partition. Returns whether it was pending.
    mutating func remove(_ partition: PartitionID) -> Bool {
        guard pending.remove(partition) else { return false }
        parked.remove(partition)
        due.remove(partition.index)
        resetBackoff(of: partition)
        return true
    }
}
