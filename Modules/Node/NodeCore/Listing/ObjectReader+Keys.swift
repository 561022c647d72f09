import Causality
import PlantedBugs
import ReplicaHandoff
import Ring
import StateMachines
import Storage

/// The work of one scan. The index has only tokens, so each record is read to get its key.
private struct ScanBudget {
    var records = 8192
    var bytesRead = 16 << 20
    var bytesSent = HandoffLimits.batchBytes
    var keys: Int

    var isSpent: Bool { records <= 0 || bytesRead <= 0 || bytesSent <= 0 || keys <= 0 }
    /// The number of records to read next.
    var step: Int { min(max(keys, 16), 256) }
}

extension ObjectReader {
    /// Returns the copies that a scan asks for. Throws if the store cannot tell which keys it should have, so that it
    /// does not count as an answer.
    func keys(_ scan: KeyScan, in space: TokenSpace) throws(StorageFailure) -> ScannedKeys {
        // Check this before reading too: once the missing records are restored, the store forgets the loss.
        guard !mayLackRecords else { throw .damaged }
        var scanned = ScannedKeys(generation: generation)
        var budget = ScanBudget(keys: max(scan.limit, 1))
        for partition in scan.partitions where scanned.next == nil {
            let tokens = space.tokens(of: partition)
            var next = scan.from <= tokens.upperBound ? max(scan.from, tokens.lowerBound) : nil
            while let first = next, !budget.isSpent {
                let page = page(tokens: first...tokens.upperBound, limit: budget.step)
                let (entries, rest) = page.entries.firstBatch
                if !entries.isEmpty { try read(entries, withPrefix: scan.prefix, into: &scanned, &budget) }
                next = rest ?? page.next
            }
            scanned.next = next
        }
        guard !mayLackRecords else { throw .damaged }
        guard !isSuspended, generation.overlaps(scanned.generation) else { throw .busy }
        return scanned
    }

    private func read(
        _ entries: [IndexEntry], withPrefix prefix: ByteBuffer, into scanned: inout ScannedKeys,
        _ budget: inout ScanBudget
    ) throws(StorageFailure) {
        let (copies, unreadable) = try current(of: entries)
        budget.records -= entries.count
        budget.bytesRead -= entries.reduce(0) { $0 + $1.byteCount }
        budget.keys -= unreadable.count
        scanned.unreadable += unreadable
        for copy in copies where copy.key.readableBytesView.starts(with: prefix.readableBytesView) {
            if PlantedBug.listingSkipsTombstones.isPlanted, copy.object.isDeleted(at: 0) { continue }
            // The key is copied, because a slice would keep the value in memory.
            let key = ByteBuffer(bytes: copy.key.readableBytesView)
            let object = copy.object.withoutBytes
            scanned.entries.append(TransferEntry(key: key, object: object))
            budget.keys -= 1
            budget.bytesSent -= key.readableBytes + object.encodedByteLimit
        }
    }
}
