import ReplicaSync
import Ring
import StateMachines

/// The maximum number and size of the hints of a node.
struct HintCapacity: Sendable {
    /// The maximum number of hints for all owners.
    var count: Int
    /// The maximum size of the hints for all owners, in bytes.
    var bytes: UInt64

    /// Creates a capacity of a million hints and 1 GiB by default.
    init(count: Int = 1_000_000, bytes: UInt64 = 1 << 30) {
        self.count = count
        self.bytes = bytes
    }
}

/// Counts the hints of a simulated node, and limits them.
///
/// If the capacity is exceeded, the whole partition is marked as dirty for the owner, and sent when the owner can be
/// reached again. So hints cannot fill the disk, and no write is rejected because of them (scylladb#7976, #8863).
struct HintLedger: Sendable {
    /// What to do about a write that an owner has missed.
    enum Admission: Hashable, Sendable {
        /// Store a hint, which has been counted.
        case keep
        /// Do not store a hint. Store this mark instead, in place of an earlier one for the same owner and partition,
        /// and inform ``HintDelivery``.
        case markPartition(DirtyPartition)
    }

    /// The number and size of the hints for one owner.
    struct Pending: Hashable, Sendable {
        var count = 0
        /// The size in bytes.
        var bytes: UInt64 = 0

        /// Creates an empty count.
        init() {}
    }

    private struct Key: Hashable {
        let owner: NodeID
        let partition: PartitionID
    }

    let capacity: HintCapacity
    /// The hints for all owners.
    private(set) var total = Pending()
    private var owners: [NodeID: Pending] = [:]
    private var generations: [Key: UInt64] = [:]
    private var lastGeneration: UInt64 = 0

    /// Creates an empty ledger.
    init(capacity: HintCapacity = HintCapacity()) {
        self.capacity = capacity
    }

    /// The dirty partitions, sorted by owner and partition.
    var dirtyPartitions: [DirtyPartition] {
        generations.map { DirtyPartition(recipient: $0.key.owner, partition: $0.key.partition, generation: $0.value) }
            .sorted { ($0.recipient, $0.partition) < ($1.recipient, $1.partition) }
    }

    /// Decides about a write that `owner` has missed, and counts the hint if it is to be stored.
    ///
    /// - Parameters:
    ///   - bytes: The size of the hint in the store.
    ///   - replaced: The size of the hint for the same key that it replaces, if there is one.
    mutating func admit(
        owner: NodeID, partition: PartitionID, bytes: UInt64, replacing replaced: UInt64? = nil
    ) -> Admission {
        let otherBytes = total.bytes - min(total.bytes, replaced ?? 0)
        let (sum, overflow) = otherBytes.addingReportingOverflow(bytes)
        let count = total.count + (replaced == nil ? 1 : 0)
        guard !overflow, sum <= capacity.bytes, count <= capacity.count else {
            lastGeneration += 1
            generations[Key(owner: owner, partition: partition)] = lastGeneration
            return .markPartition(DirtyPartition(recipient: owner, partition: partition, generation: lastGeneration))
        }
        if let replaced {
            subtract(owner: owner, count: 1, bytes: replaced)
        }
        add(owner: owner, count: 1, bytes: bytes)
        return .keep
    }

    /// Subtracts hints that were deleted from the store. Hints that had changed in the meantime were not deleted.
    mutating func dropped(owner: NodeID, count: Int, bytes: UInt64) {
        subtract(owner: owner, count: count, bytes: bytes)
    }

    /// Removes a mark. Returns `false` if the partition was marked again since; then the mark has to stay on disk.
    mutating func clearDirty(_ partition: DirtyPartition) -> Bool {
        let key = Key(owner: partition.recipient, partition: partition.partition)
        guard let generation = generations[key] else { return true }
        guard generation <= partition.generation else { return false }
        generations[key] = nil
        return true
    }

    private mutating func add(owner: NodeID, count: Int, bytes: UInt64) {
        owners[owner, default: Pending()].count += count
        owners[owner, default: Pending()].bytes &+= bytes
        total.count += count
        total.bytes &+= bytes
    }

    private mutating func subtract(owner: NodeID, count: Int, bytes: UInt64) {
        guard var pending = owners[owner] else { return }
        let count = min(max(0, count), pending.count)
        let bytes = min(bytes, pending.bytes)
        pending.count -= count
        pending.bytes -= bytes
        total.count -= count
        total.bytes -= bytes
        owners[owner] = pending.count == 0 && pending.bytes == 0 ? nil : pending
    }
}
