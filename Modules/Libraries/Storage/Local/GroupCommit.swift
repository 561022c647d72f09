import Synchronization

/// Appends the batches of concurrent writers as one, so that they share a sync. It also compacts the log.
///
/// A writer queues its batch, and then waits for the lock of the log. Whoever gets that writes all that is queued.
package final class GroupCommit: Sendable {
    /// A batch that is queued or written.
    package final class Ticket: Sendable {
        fileprivate let batch: WriteBatch
        fileprivate let byteCount: Int
        fileprivate let result: Mutex<Result<Void, StorageFailure>?> = Mutex(nil)

        fileprivate init(_ batch: WriteBatch) throws(StorageFailure) {
            self.batch = batch
            byteCount = try batch.byteCount()
        }
    }

    /// The least bytes that are written between two checkpoints. A start after a crash reads these again.
    private static let checkpointBytes: Int = 64 << 20
    /// The size up to which batches are joined, in bytes.
    private static let groupBytes: Int = 4 << 20

    private let engine: LogEngine
    private let queue: Mutex<[Ticket]> = Mutex([])
    /// The lock of the log, around the bytes since the last checkpoint.
    private let log: Mutex<Int> = Mutex(0)

    init(to engine: LogEngine) {
        self.engine = engine
    }

    func add(_ batch: WriteBatch) throws(StorageFailure) -> Ticket {
        let ticket: Ticket = try Ticket(batch)
        queue.withLock { $0.append(ticket) }
        return ticket
    }

    /// Returns once a batch is synced.
    package func finish(_ ticket: Ticket) throws(StorageFailure) {
        let result: Result<Void, StorageFailure> = log.withLock { written in
            while true {
                if let result = ticket.result.withLock({ $0 }) { return result }
                commit(takeGroup(), after: &written)
            }
        }
        try result.get()
    }

    private func takeGroup() -> [Ticket] {
        let limit: Int = min(Self.groupBytes, engine.batchByteLimit)
        return queue.withLock { queue in
            var byteCount: Int = 0
            let fitting: Int = queue.prefix {
                byteCount += $0.byteCount
                return byteCount <= limit
            }.count
            defer { queue.removeFirst(max(fitting, 1)) }
            return Array(queue.prefix(max(fitting, 1)))
        }
    }

    private func commit(_ group: [Ticket], after written: inout Int) {
        var batch: WriteBatch = group[0].batch
        for ticket in group.dropFirst() { batch.operations += ticket.batch.operations }
        let result: Result<Void, StorageFailure> = Result { () throws(StorageFailure) in
            try append(batch, after: &written)
        }
        if group.count > 1, case .failure(let failure) = result, !failure.isOutcomeUnknown {
            // One batch must not fail for another: on a full disk, deletes go on.
            for ticket in group { commit([ticket], after: &written) }
        } else {
            for ticket in group { ticket.result.withLock { $0 = result } }
        }
    }

    private func append(_ batch: WriteBatch, after written: inout Int) throws(StorageFailure) {
        let byteCount: Int = try batch.byteCount()
        // The upkeep comes first, so that it can make room. If it fails, the write tells whether that matters.
        _ = try? engine.compactStep(budget: max(4 * byteCount, 64 << 10))
        while !engine.hasRoom(for: byteCount, batch.spaceUse),
            (try? engine.compactStep(budget: 4 << 20))?.hasMore == true
        {}
        // A checkpoint takes less than a tenth of that.
        if written >= max(Self.checkpointBytes, 512 * engine.usage(of: .objects, tokens: 0...UInt64.max).records) {
            written = 0
            try? engine.checkpoint()
        }
        written += byteCount
        try engine.append(batch, durability: .sync)
    }
}
