import StateMachines

/// A partition of which an owner or holder, the *recipient*, missed writes that no hint was stored for, because there
/// were too many hints. To repair it, the whole partition has to be compared with it.
package struct DirtyPartition: Hashable, Sendable {
    /// The node that missed the writes.
    package let recipient: NodeID
    /// The partition.
    package let partition: PartitionID
    /// The number of times that the partition was marked for this recipient. A comparison that began before the last
    /// write was missed must not clear the mark of that write, which has a higher generation.
    package let generation: UInt64

    /// Creates a mark.
    package init(recipient: NodeID, partition: PartitionID, generation: UInt64) {
        self.recipient = recipient
        self.partition = partition
        self.generation = generation
    }
}
