import Causality
import Ring
import StateMachines

/// A write to the object store.
package enum StoreOperation: Sendable {
    /// A client's write. Its coordinator's store adds it to the local copy, with a new dot.
    case write(ClientWrite)
    /// What the coordinator has made of a write without a context. It is merged like a copy, and the store also checks
    /// what the write has missed.
    case replicate(token: UInt64, key: ByteBuffer, object: Object, generation: ReapGeneration = .first)
    /// A copy from another replica, to be merged into the local one, and the generation under which it was read.
    case merge(token: UInt64, key: ByteBuffer, object: Object, generation: ReapGeneration = .first)
    /// A hint: this recipient lacks the local copy of the key.
    case hint(recipient: NodeID, token: UInt64, key: ByteBuffer)
    /// Removes a hint that was delivered, unless it was renewed after this sequence number.
    case dropHint(recipient: NodeID, token: UInt64, key: ByteBuffer, sequence: UInt64)
    /// Removes the local copy if it still has this hash.
    case dropIfUnchanged(token: UInt64, hash: UInt64)
    /// Removes a mark, since the partition was sent to its recipient.
    case clearDirty(DirtyPartition)
    /// A step of the reaping of tombstones.
    indirect case reaping(ReapingOperation)

    /// The token of the object that a write, merge or drop looks up, or `nil` for other operations.
    package var objectToken: UInt64? {
        switch self {
        case .write(let write): write.token
        case .replicate(let token, _, _, _), .merge(let token, _, _, _), .dropIfUnchanged(let token, _): token
        case .hint, .dropHint, .clearDirty, .reaping: nil
        }
    }

    /// Whether it is a write or a copy of a key that does not belong to a group.
    package var storesPlainKey: Bool {
        switch self {
        case .write(let write): !ClosedKeys.contains(write.key)
        case .replicate(_, let key, _, _), .merge(_, let key, _, _): !ClosedKeys.contains(key)
        case .hint, .dropHint, .dropIfUnchanged, .clearDirty, .reaping: false
        }
    }
}

/// The result of adding an operation to the batch. It is stored when the batch is.
package enum PreparedOperation: Equatable, Sendable {
    /// A client's write has this dot, and the object is to be sent on. The coordinator sends the whole object to the
    /// other replicas. At such a replica, it means that the local copy has writes which that one has not seen.
    case written(object: Object, dot: Dot)
    /// The operation is in the batch, or nothing has to be stored because the local copy already covers it.
    case accepted
    /// There are too many hints, so the whole partition was marked.
    case partitionDirtied(DirtyPartition)
    /// The operation was rejected, and has no effect.
    case refused(StoreRefusal)

    /// Returns a replica's result for a write without a context that has not seen all of the local copy. A new case
    /// would break users' switches, so it is a ``written(object:dot:)``.
    static func storedButUnseen(by write: Dot) -> PreparedOperation {
        .written(object: Object(), dot: write)
    }
}

/// The reason why the store rejects an operation. Nothing of it was written.
package enum StoreRefusal: Error, Hashable, Sendable {
    /// The precondition does not hold.
    case preconditionFailed
    /// The write would make the object exceed a limit.
    case overLimit(SiblingLimits.Refusal)
    /// The store cannot accept clients' writes at the moment: it has no reserved epochs, which the next batch tries to
    /// change; or the node does not know yet whether its data was rolled back; or too many operations wait to be
    /// stored.
    case busy
    /// The write waited for longer than ``ClientWrite/latest``.
    case tooLate
    /// The copy was read under a generation that does not overlap the store's.
    case otherGeneration
    /// The store is suspended (``ObjectReader/isSuspended``).
    case suspended
    /// The store has lately reaped the key's tombstone, which other replicas may still have. Only for a coordinator
    /// that can read these first.
    case reapedLately
    /// The key has an atomic write, and the coordinator has said that it cannot reach a majority.
    case needsMajority
    /// The local copy could not be read, or the disk cannot store the write.
    case storage(StorageFailure)
}
