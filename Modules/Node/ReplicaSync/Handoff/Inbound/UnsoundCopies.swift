import Ring

/// The partitions whose copy at one holder is *unsound*: it is damaged, or may lack records. Usually there are none.
///
/// Such a copy is merged, but does not count for a claim. It is read again in a later pass, unless the copies of other
/// holders are enough.
struct UnsoundCopies: Sendable {
    /// The partitions that were unsound when they were last read completely.
    private(set) var partitions: PartitionSet
    /// The partitions that the current pass has found to be unsound.
    private var foundInPass: PartitionSet

    init(partitionCount: Int) {
        partitions = .none(of: partitionCount)
        foundInPass = .none(of: partitionCount)
    }

    func contains(_ partition: PartitionID) -> Bool { partitions.contains(partition) }

    mutating func beginPass() {
        foundInPass = .none(of: foundInPass.capacity)
    }

    /// Notes what a batch has reported. Returns the partitions that were unsound before, and still are.
    mutating func note(_ found: PartitionSet) -> PartitionSet {
        foundInPass.formUnion(found)
        return partitions.intersection(foundInPass)
    }

    /// Notes that the pass has read these partitions completely.
    mutating func finish(_ completed: PartitionSet) {
        partitions.subtract(completed)
        partitions.formUnion(completed.intersection(foundInPass))
    }

    mutating func keepOnly(_ needed: PartitionSet) {
        partitions = partitions.intersection(needed)
    }
}
