import ReplicaHandoff

/// What background work costs for the pacer, as the number of bytes that cost about as much to send in a pull.
///
/// Only work that stops during a pause counts, because other work could extend the pause forever.
enum WorkCost {
    /// An entry that is offered to its owners.
    static let offeredEntry = 256
    /// The same if the entry is then dropped, which reads its record and writes another one.
    static let droppedEntry = 1536
    /// An entry that is only looked up in the index: for a comparison, or because a pull knows it.
    static let indexedEntry = 32
    /// The bytes of a bulk copy that cost as much to send as one of a pull, which has a read for each entry.
    static let sentBulkBytesPerByte = 2
    /// The same for the bytes that it scans. At least a twelfth of them is sent, so scanning is charged at most as much
    /// as sending.
    static let scannedBulkBytesPerByte = 12 * sentBulkBytesPerByte

    /// Returns the cost of what a task reads for another node without sending it.
    static func of(_ task: StorageTask) -> Int {
        switch task {
        case .pull(let request, _, _): request.known.entries.count * indexedEntry
        case .bulk(let request):
            if case .read(_, let byteLimit) = request.step { byteLimit / scannedBulkBytesPerByte } else { 0 }
        default: 0
        }
    }

    /// Returns the cost of merging the objects that a repair or a revalidation has fetched.
    static func of(_ response: HandoffResponse) -> Int {
        if case .loaded(let entries, _) = CopyQuery.answer(in: response) { entries.storedByteCount } else { 0 }
    }

    /// Returns the cost of what the store has read.
    static func of(_ answer: StorageAnswer, for ticket: ControlTicket, _ handoff: HandoffService) -> Int {
        switch (answer, ticket) {
        case (.pulled(let batch), _): batch.storedByteCount
        case (.bulk(.batch(let entries, _)), _): entries.storedByteCount / sentBulkBytesPerByte
        case (.loaded(_, let byteCount), .transfer(.outbound, _)): byteCount
        case (.loaded(_, let byteCount), .transfer(.hints, let ticket)):
            handoff.machines.hints.isPushing(ticket) ? byteCount : 0
        case (.scanned(let entries, _), .transfer(.outbound, _)):
            entries.count * (handoff.areStrays(entries) ? droppedEntry : offeredEntry)
        case (.scanned(let entries, _), .transfer(.hints, _)): entries.count * offeredEntry
        case (.inspected(.cells(_, _, let entryCount)), _): entryCount * indexedEntry
        case (.inspected(.listed(let entries, _)), _): entries.count * indexedEntry
        case (.inspected(.loaded(let entries, _)), _): entries.storedByteCount
        case (.scrubbed(_, _, let byteCount, _), _): byteCount
        default: 0
        }
    }
}
