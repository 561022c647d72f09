import Hashing
import ReplicaSync
import Ring

/// Entries of partitions that a node does not own.
extension TransferView {
    /// Returns the partitions of some entries that this node does not own.
    func unownedPartitions(of entries: [TransferEntry]) -> PartitionSet {
        var partitions: PartitionSet = .none(of: partitionCount)
        for entry in entries { partitions.insert(entry.partition(in: self)) }
        return partitions.subtracting(owned)
    }

    /// Returns the task that loads listed strays while they are offered to their owners, because they are dropped next.
    func preloadOfStrays(in answer: StorageAnswer) -> StorageTask? {
        // A few reads cost less than another task.
        guard case .scanned(let entries, _) = answer, entries.count >= 8, let first = entries.first?.token,
            let last = entries.last?.token, !held.contains(tokenSpace.partition(of: first))
        else { return nil }
        return .preload(tokens: first...last)
    }
}

extension TransferEntry {
    func partition(in view: TransferView) -> PartitionID {
        view.tokenSpace.partition(of: view.tokenSpace.token(of: key).value)
    }
}
