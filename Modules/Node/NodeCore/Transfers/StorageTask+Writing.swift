import Causality
import Hashing
import ReplicaHandoff
import Ring
import StateMachines
import Storage
import WireFormat

extension StorageTask {
    /// Whether the answer says that entries are on disk, so that a node may claim a partition or drop its own copy.
    /// These entries may be old, so the weaker durability of clients' writes does not apply to them.
    var promisesDisk: Bool {
        switch self {
        // An empty merge only waits for a commit (`commitOnly`).
        case .merge(let entries): !entries.isEmpty
        case .mergeBulk, .compare, .compareDigest, .reaping(.quarantine): true
        default: false
        }
    }

    /// The operations that carry out the task, or `nil` if it only reads.
    public func operations(in space: TokenSpace) -> [StoreOperation]? {
        switch self {
        case .merge(let entries):
            entries.map {
                .merge(token: space.token(of: $0.key).value, key: $0.key, object: $0.object, generation: $0.generation)
            }
        case .mergeBulk(let entries, let partitions):
            entries.merges(of: partitions, in: space)
        case .dropHints(let recipient, let entries):
            entries.map { .dropHint(recipient: recipient, token: $0.token, key: $0.key, sequence: $0.sequence) }
        case .dropEntries(_, let entries):
            entries.map {
                let isDestroyed = $0 == OfferRequest.Entry(destroyedAt: $0.token)
                return .dropIfUnchanged(token: $0.token, hash: isDestroyed ? ObjectStore.hashOfDestroyed : $0.hash)
            }
        case .clearDirty(let mark):
            [.clearDirty(mark)]
        case .reaping(let task):
            task.operations(in: space)?.map { .reaping($0) }
        case .pull, .bulk, .compare, .compareDigest, .scan, .loadEntries, .scanHints, .loadHinted, .preload, .inspect,
            .scrub:
            nil
        }
    }
}

extension EncodedEntries {
    /// Returns the operations that merge the entries of these partitions.
    fileprivate func merges(of partitions: PartitionSet, in space: TokenSpace) -> [StoreOperation] {
        var operations: [StoreOperation] = []
        operations.reserveCapacity(count)
        forEach { entry in
            let token = space.token(of: entry.key).value
            guard partitions.contains(space.partition(of: token)) else { return }
            operations.append(.merge(token: token, key: entry.key, object: entry.object, generation: entry.generation))
        }
        return operations
    }
}
