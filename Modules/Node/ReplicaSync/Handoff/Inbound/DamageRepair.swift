import Ring

/// The partitions of which this node's own copies have lost records. A node that only joins has none.
///
/// ``InboundTransfer`` pulls them like those that it does not hold yet, and reports them as restored when they are
/// complete. Meanwhile this node remains a holder and answers reads with what it has. Of keys that it does not find, it
/// reports that they may have existed.
struct DamageRepair: Sendable {
    /// The partitions that have lost records, as far as this node owns or holds them.
    private(set) var partitions: PartitionSet
    /// The partitions with damaged records that were not restored, owned or not. Such a record cannot be dropped, and
    /// would count as known if its partition came back to this node.
    private var unrestored: PartitionSet

    init(partitionCount: Int) {
        partitions = .none(of: partitionCount)
        unrestored = .none(of: partitionCount)
    }

    mutating func noteDamagedRecords(in damaged: PartitionSet) {
        unrestored.formUnion(damaged)
    }

    mutating func begin(_ damaged: PartitionSet) {
        partitions.formUnion(damaged)
    }

    /// Returns the partitions that have to be pulled, and forgets those that no longer matter.
    ///
    /// Damage matters only if this node owns or holds the partition. It can be repaired only if another node holds it.
    /// A former owner repairs its copy too while the new owners need it, because it does not count otherwise, and while
    /// it has records that it cannot hand over.
    mutating func needed(under view: TransferView) -> PartitionSet {
        partitions.formUnion(unrestored)
        partitions = partitions.filtered { view.owned.contains($0) || view.held.contains($0) }
        return partitions.filtered { partition in
            (!view.releasable.contains(partition) || unrestored.contains(partition))
                && view.holders(of: partition).contains { $0 != view.own }
        }
    }

    /// Ends the repair of the partitions that are complete, and returns those of them that were damaged.
    mutating func end(_ complete: PartitionSet) -> PartitionSet {
        let restored = complete.intersection(partitions)
        partitions.subtract(restored)
        unrestored.subtract(restored)
        return restored
    }

    /// Returns how many copies of other holders restore a held partition.
    ///
    /// This node's own copy does not count as read. If that of a removed member is missing too, a write may have been
    /// on just these two, and no copy that is left can show that.
    static func requiredCopies(owners: Int, otherHolders: Int) -> Int {
        InboundTransfer.requiredCopies(owners: owners, holders: max(otherHolders, owners - 1))
    }
}
