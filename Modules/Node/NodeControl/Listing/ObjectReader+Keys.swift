import Causality
import KeyQueries
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines
import Storage

/// The work of one scan.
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
    /// Passes the store's generation to a scan. Throws if the store cannot tell which keys it should have, so that the
    /// scan does not count as an answer.
    func scanSoundStore<Answer>(
        _ scan: (ReapGeneration) throws(StorageFailure) -> Answer
    ) throws(StorageFailure) -> Answer {
        // Check this before reading too: once the missing records are restored, the store forgets the loss.
        guard !mayLackRecords else { throw .damaged }
        guard !isSuspended else { throw .busy }
        let before = generation
        let answer = try scan(before)
        guard !mayLackRecords else { throw .damaged }
        guard !isSuspended, generation.overlaps(before) else { throw .busy }
        return answer
    }

    /// Returns the copies that a scan asks for.
    func keys(_ scan: KeyScan, in space: TokenSpace) throws(StorageFailure) -> ScannedKeys {
        try scanSoundStore { (generation) throws(StorageFailure) in
            var scanned = ScannedKeys(generation: generation)
            // Nearly all scans for strays end here.
            let summaries = summaries(in: space)
            guard scan.partitions.contains(where: { summaries[Int($0.index)].records > 0 }) else { return scanned }
            var search = KeySearch(in: self, prefix: scan.prefix, from: scan.from, limit: scan.limit)
            var budget = ScanBudget(keys: max(scan.limit, 1))
            let possible: ClosedRange<UInt64> = ClosedKeys.tokens(withPrefix: scan.prefix)
            for partition in scan.partitions where scanned.next == nil && space.tokens(of: partition).overlaps(possible)
            {
                let tokens = space.tokens(of: partition).clamped(to: possible)
                var next = scan.from <= tokens.upperBound ? max(scan.from, tokens.lowerBound) : nil
                while let first = next, !budget.isSpent, !search.isSpent {
                    let page = search.page(tokens: first...tokens.upperBound, limit: budget.step)
                    let (entries, rest) = page.entries.firstBatch
                    if !entries.isEmpty { try read(entries, of: search, into: &scanned, &budget) }
                    next = rest ?? page.next
                }
                scanned.next = next
            }
            return scanned
        }
    }

    private func read(
        _ entries: [IndexEntry], of search: KeySearch, into scanned: inout ScannedKeys, _ budget: inout ScanBudget
    ) throws(StorageFailure) {
        let (copies, unreadable, bytes) = try search.copies(of: entries)
        budget.records -= entries.count
        budget.bytesRead -= bytes
        budget.keys -= unreadable.count
        scanned.unreadable += unreadable
        for copy in copies.lazy.map(\.state) {
            if PlantedBug.listingSkipsTombstones.isPlanted, copy.object.isDeleted(at: 0) { continue }
            scanned.entries.append(TransferEntry(key: copy.key, object: copy.object))
            budget.keys -= 1
            budget.bytesSent -= copy.byteCount
        }
    }
}
