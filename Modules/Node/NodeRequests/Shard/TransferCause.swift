import ReplicaSync
import Ring
import StateMachines

/// The reason why data has to be transferred to other nodes.
package enum TransferCause: Hashable, Sendable {
    /// An object was stored in a partition that this node does not own. It is a stray, unless the node holds it.
    case storedWithoutOwning(PartitionID)
    /// A hint for this recipient was stored.
    case hint(NodeID)
    /// A whole partition was marked, because there are too many hints.
    case partitionDirtied(DirtyPartition)
}

extension TransferEvent {
    /// Creates the event that reports this cause to the transfer state machines.
    package init(_ cause: TransferCause) {
        self =
            switch cause {
            case .storedWithoutOwning(let partition): .storedWithoutOwning(partition)
            case .hint(let recipient): .hintAdded(recipient)
            case .partitionDirtied(let partition): .partitionDirtied(partition)
            }
    }
}
