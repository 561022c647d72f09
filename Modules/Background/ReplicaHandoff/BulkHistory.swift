import Ring

/// What an ``InboundTransfer`` remembers of its bulk copies. No claim depends on it.
struct BulkHistory: Sendable {
    /// The share of its bytes from which a copy counts as progress. It may have ended early, or left out large records,
    /// and the sizes are only estimates.
    private static let leastFractionToCount = 0.75

    /// The needed partitions for which a bulk copy was considered. That happens only once.
    private var considered: PartitionSet
    /// The needed partitions of which a bulk copy has brought most of the bytes, for reports of progress.
    private(set) var copied: PartitionSet

    init(partitionCount: Int) {
        considered = .none(of: partitionCount)
        copied = .none(of: partitionCount)
    }

    /// Returns those of some partitions that were not considered before.
    mutating func takeNew(of partitions: PartitionSet) -> PartitionSet {
        let new = partitions.subtracting(considered)
        considered.formUnion(new)
        return new
    }

    mutating func noteEnd(of copy: BulkCopy) {
        if copy.fractionMerged >= Self.leastFractionToCount { copied.formUnion(copy.partitions) }
    }

    mutating func keepOnly(_ needed: PartitionSet) {
        considered = considered.intersection(needed)
        copied = copied.intersection(needed)
    }
}
