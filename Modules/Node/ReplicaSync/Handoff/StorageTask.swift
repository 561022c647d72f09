import Ring
import StateMachines

/// Work on a node's store for a transfer. It runs off the request path, each task as one unit.
package enum StorageTask: Equatable, Sendable {
    /// Read the next batch of a pull. The partitions in `refused` are left out (``TransferView/refusals(of:by:)``).
    /// This node holds `heldCount` partitions, from which their average size is estimated.
    case pull(PullRequest, refused: PartitionSet, heldCount: Int)
    /// Carry out a step of a bulk copy.
    case bulk(BulkRequest)
    /// Find the entries of an offer that are not stored here in exactly that state.
    case compare(OfferRequest)
    /// Check whether the stored entries match a digest. If not, the index 0 counts as missing.
    case compareDigest(OfferDigest)
    /// Merge these entries, and answer when they are on disk.
    case merge([TransferEntry])
    /// The same for a batch of a bulk copy. Entries that are malformed or of other partitions are left out.
    case mergeBulk(EncodedEntries, of: PartitionSet)
    /// List the tokens and hashes of some partitions, from a token on.
    case scan(PartitionSet, from: UInt64, limit: Int)
    /// Read the objects of these entries: as many, from the first one on, as fit into `byteLimit`, but at least one.
    case loadEntries([OfferRequest.Entry], byteLimit: Int)
    /// List the hints for a recipient, from a token on.
    case scanHints(NodeID, from: UInt64, limit: Int)
    /// Read the objects that these hints refer to, with the same limit as ``loadEntries(_:byteLimit:)``.
    case loadHinted([HintEntry], byteLimit: Int)
    /// Delete the hints for a recipient whose sequence numbers are unchanged.
    case dropHints(NodeID, [HintEntry])
    /// Delete the objects of a partition whose hashes are unchanged.
    case dropEntries(PartitionID, [OfferRequest.Entry])
    /// Read the objects with these tokens into the page cache. Dropping an object takes its key, and the writes of
    /// clients would wait while that is read from the disk.
    case preload(tokens: ClosedRange<UInt64>)
    /// Remove a mark from a dirty partition, unless it was marked again since, with a higher generation.
    case clearDirty(DirtyPartition)
    /// Answer a query of anti-entropy.
    case inspect(CopyQuery)
    /// Read a few objects from a token on, at most to the end of its partition, so that the store notices damage. At
    /// that end, check the partition's digest.
    case scrub(from: UInt64)
    /// Carry out a step of reaping.
    case reaping(ReapingTask)
}

/// The result of a ``StorageTask``.
package enum StorageAnswer: Equatable, Sendable {
    /// The next batch of a pull.
    case pulled(PulledBatch)
    /// The result of a step of a bulk copy.
    case bulk(BulkResponse)
    /// The indices of the offered entries that are missing.
    case missing([Int])
    /// The task is complete, and its writes are on disk.
    case done
    /// Tokens and hashes in the order of the tokens: all entries of a token, or none. The next scan begins at `next`,
    /// which is `nil` at the end of the last partition.
    case scanned([OfferRequest.Entry], next: UInt64?)
    /// What was stored for the first of the entries to load, in order, and its approximate size.
    case loaded([LoadedEntry], byteCount: Int)
    /// Hints in the order of their tokens: all hints of a token, or none. The next scan begins at `next`, which is
    /// `nil` if there are no more.
    case hints([HintEntry], next: UInt64?)
    /// The answer to a query.
    case inspected(CopyReport)
    /// The scrub has read all objects up to and including a token.
    case scrubbed(through: UInt64, records: Int, byteCount: Int, isDigestWrong: Bool)
    /// Objects of the quarantine, each with its entry, and the token at which the next ones begin, if any do.
    case quarantined([OfferRequest.Entry], [LoadedEntry], next: UInt64?)
    /// The store failed. Writes may or may not have happened.
    case failed
}

/// What the store has for an entry that was to be loaded.
package enum LoadedEntry: Equatable, Sendable {
    /// The key and its object.
    case found(TransferEntry)
    /// Nothing: it was deleted. Or it was requested by hash, was written to since, and other keys have the same token.
    case gone
    /// An object that cannot be read until it is repaired.
    case unreadable
    /// An object that the disk has failed to read, and may read another time.
    case failedRead
}

/// A hint in the store: a key of which a replica missed a write. (`HintRecord` in `Storage` also names this recipient.)
package struct HintEntry: Hashable, Sendable {
    /// The key.
    package var key: ByteBuffer
    /// The key's token.
    package var token: UInt64
    /// The sequence number under which the store wrote the hint. A newer hint for the same key has a higher one.
    package var sequence: UInt64

    /// Creates a hint.
    package init(key: ByteBuffer, token: UInt64, sequence: UInt64) {
        self.key = key
        self.token = token
        self.sequence = sequence
    }
}

/// What the store contains when a node starts.
package struct StoreInventory: Equatable, Sendable {
    /// The partitions of which anything is stored.
    package var partitions: PartitionSet
    /// The recipients of the stored hints.
    package var hintRecipients: [NodeID]
    /// The dirty partitions, for which there are no complete hints.
    package var dirtyPartitions: [DirtyPartition]
    /// Whether records of any partition may be missing.
    package var mayLackRecords: Bool
    /// Whether the start could not read a part of the log.
    package var hasUnreadLog = false

    /// Creates an inventory.
    package init(
        partitions: PartitionSet, hintRecipients: [NodeID], dirtyPartitions: [DirtyPartition],
        mayLackRecords: Bool = false
    ) {
        self.partitions = partitions
        self.hintRecipients = hintRecipients
        self.dirtyPartitions = dirtyPartitions
        self.mayLackRecords = mayLackRecords
    }
}
