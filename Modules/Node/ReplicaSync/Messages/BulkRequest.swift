import Ring

/// A request for entries in the order in which they lie in a holder's log.
///
/// The holder reads its disk sequentially for it, instead of once for each entry. The entries that it sends need not be
/// complete, because a ``PullRequest`` follows.
package struct BulkRequest: Hashable, Sendable {
    /// What the holder is asked to do.
    package enum Step: Hashable, Sendable {
        /// Divide the log into ranges, unless a bulk copy would gain nothing. The requesting node already has this
        /// number of entries of the partitions, which would be sent again.
        case begin(storedCount: Int)
        /// Read about `byteLimit` bytes from the start of a range that the holder has named. The holder has a limit of
        /// its own.
        case read(Range<UInt64>, byteLimit: Int)
    }

    /// The maximum number of ranges, which are read at the same time.
    package static let rangeLimit = 4

    /// The partitions whose entries are wanted.
    package var partitions: PartitionSet
    /// What the holder is asked to do.
    package var step: Step
    /// The epoch of the sender's ring. The holder does not compare it, because no claim rests on a bulk copy.
    package var epoch: RingEpoch

    /// Creates a request.
    package init(partitions: PartitionSet, step: Step, epoch: RingEpoch) {
        self.partitions = partitions
        self.step = step
        self.epoch = epoch
    }
}

/// The response to a ``BulkRequest``.
package enum BulkResponse: Equatable, Sendable {
    /// The ranges to read, and the size of the partitions in bytes. Without ranges, the holder declines.
    case ranges([Range<UInt64>], byteCount: UInt64)
    /// Entries, and the position at which the rest of the range starts.
    case batch(EncodedEntries, next: UInt64)
}
