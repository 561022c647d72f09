import Ring
import StateMachines

/// The held partitions that an ``OutboundTransfer`` has handed over: every owner has confirmed all entries.
///
/// They are relinquished together, because each change of a member's record creates a new membership, which every
/// member writes to its disk. They stay here until the view shows that.
struct Relinquishments: Sendable {
    /// How long to wait for further partitions. The longer time applies while some are still being pushed.
    private static let delay: (short: Duration, long: Duration) = (.milliseconds(500), .seconds(4))

    private(set) var partitions: PartitionSet
    private(set) var deadline: Instant?

    init(partitionCount: Int) {
        partitions = .none(of: partitionCount)
    }

    mutating func add(_ partition: PartitionID) {
        partitions.insert(partition)
    }

    mutating func keepOnly(_ kept: PartitionSet) {
        partitions = partitions.intersection(kept)
    }

    /// Sets the deadline, unless there is an earlier one.
    mutating func schedule(expectingMore: Bool, at now: Instant) {
        guard !partitions.isEmpty else { return }
        deadline = deadline.orEarlier(now.advanced(by: expectingMore ? Self.delay.long : Self.delay.short))
    }

    /// Relinquishes the partitions if it is time, and repeats this after `timeout` unless a view has removed them.
    mutating func emitIfDue(timeout: Duration, at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard !partitions.isEmpty else { return deadline = nil }
        guard let deadline, deadline <= now else { return }
        effects.emit(.relinquish(partitions))
        self.deadline = now.advanced(by: timeout)
    }
}
