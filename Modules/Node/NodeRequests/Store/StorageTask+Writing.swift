import Causality
import Hashing
import ReplicaSync
import Ring
import StateMachines
import Storage

extension StorageTask {
    /// A task that writes nothing, and so ends with the store's next commit.
    package static var commitOnly: StorageTask { .merge([]) }

    /// Whether the answer says that entries are on disk, so that a node may claim a partition or drop its own copy.
    /// These entries may be old, so the weaker durability of clients' writes does not apply to them.
    package var promisesDisk: Bool {
        switch self {
        // An empty merge only waits for a commit (`commitOnly`).
        case .merge(let entries): !entries.isEmpty
        case .mergeBulk, .compare, .compareDigest, .reaping(.quarantine): true
        default: false
        }
    }

    /// The operations that carry out the task, or `nil` if it only reads.
    package func operations(in space: TokenSpace) -> [StoreOperation]? {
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

extension ReapingTask {
    /// The operations that carry out the task, or `nil` if it only reads.
    func operations(in space: TokenSpace) -> [ReapingOperation]? {
        switch self {
        case .drop(let entries): return entries.map { .reap(token: $0.token, hash: $0.hash) }
        case .enter(let generation): return [.enter(generation)]
        case .suspend: return [.suspend]
        case .replace(let entries, let others):
            let byToken = Dictionary(grouping: others.map { ($0.key, $0.object) }) { space.token(of: $0.0).value }
            return entries.map { .replace(token: $0.token, hash: $0.hash, by: byToken[$0.token] ?? []) }
        case .quarantine(let entries):
            return entries.map { .quarantine(token: space.token(of: $0.key).value, key: $0.key, object: $0.object) }
        case .discard(let entries): return entries.map { .discard(token: $0.token, hash: $0.hash) }
        case .scanTombstones, .confirm, .scanDoubtful, .loadQuarantined: return nil
        }
    }
}
