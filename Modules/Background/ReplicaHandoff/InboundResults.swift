import PlantedBugs

// The results of an ``InboundTransfer``'s effects, in its own terms. Only this file reads them from events.

/// What a bulk copy or a pass has asked for with a ticket.
enum AwaitedResult {
    /// This node's store lists the entries that it has already.
    case scan
    /// The holder answers a request.
    case response
    /// This node's store merges a batch.
    case merge
}

/// A result for a ``BulkCopy``.
enum BulkResult {
    /// This node has this number of entries of the partitions.
    case counted(Int)
    /// It has more than a page of them, or the store has failed to count.
    case tooMany
    /// The holder has divided its log. Without ranges, it declines.
    case ranges([Range<UInt64>], byteCount: UInt64)
    /// The holder has read the start of a range, whose rest begins at `next`.
    case batch(EncodedEntries, next: UInt64, byteCount: Int)
    /// A batch is on disk.
    case merged
    case mergeFailed
    /// The holder does not know this node as an owner yet, or no longer holds a partition.
    case differentView
    /// The holder is busy or has failed, or its response is lost or late.
    case requestFailed

    init(_ event: TransferEvent, for awaited: AwaitedResult) {
        self =
            switch (awaited, event) {
            case (.scan, .stored(_, .scanned(let entries, next: nil))): .counted(entries.count)
            case (.scan, _): .tooMany
            case (.response, .answered(_, .bulk(.ranges(let ranges, let byteCount)), _)):
                .ranges(ranges, byteCount: byteCount)
            case (.response, .answered(_, .bulk(.batch(let entries, let next)), let byteCount)):
                .batch(entries, next: next, byteCount: byteCount)
            case (.response, .answered(_, .differentView, _)): .differentView
            case (.response, _): .requestFailed
            case (.merge, .stored(_, .done)): .merged
            case (.merge, _): .mergeFailed
            }
    }
}

/// A result for the pass over a holder (``InboundSource``).
enum PassResult {
    /// This node has these entries already, before the token `next`.
    case known([OfferRequest.Entry], next: UInt64?)
    /// The holder has sent those that it lacks.
    case batch(PulledBatch, byteCount: Int)
    /// A batch is on disk.
    case merged
    case mergeFailed
    /// The holder knows other owners or holders of the partitions.
    case differentView
    /// The scan or the request has failed.
    case failed

    init(_ event: TransferEvent, for awaited: AwaitedResult) {
        self =
            switch (awaited, event) {
            case (.scan, .stored(_, .scanned(let entries, let next))): .known(entries, next: next)
            case (.response, .answered(_, .pulled(let batch), let byteCount)): .batch(batch, byteCount: byteCount)
            case (.response, .answered(_, .differentView, _)): .differentView
            case (.scan, _), (.response, _): .failed
            case (.merge, .stored(_, .done)): .merged
            case (.merge, _): PlantedBug.cursorIsAheadOfDisk.isPlanted ? .merged : .mergeFailed
            }
    }
}
