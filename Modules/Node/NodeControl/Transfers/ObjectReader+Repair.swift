import Causality
import PlantedBugs
import ReplicaSync
import Ring
import Storage

/// What anti-entropy and the scrub read, and the answers to all other queries about the store's copies.
extension ObjectReader {
    /// The number of entries to read with one hold of the index's lock.
    private static let pageLimit = 256

    /// Answers a query. Its partitions must be those of `space`.
    func report(_ query: CopyQuery, in space: TokenSpace) throws(StorageFailure) -> CopyReport {
        switch query {
        case .digests(let partitions, let groupSize):
            let summaries = summaries(in: space)
            var (digests, entryCount) = ([UInt64](), 0)
            for (position, partition) in partitions.enumerated() {
                if position.isMultiple(of: groupSize) { digests.append(0) }
                digests[digests.count - 1] &+= summaries[Int(partition.index)].digest
                entryCount += summaries[Int(partition.index)].records
            }
            return .digests(digests, entryCount: entryCount)
        case .cells(let partitions, let range, let seed):
            var encoder = CellEncoder<OfferRequest.Entry>(cells: range, seed: seed)
            var (digest, entryCount) = (UInt64(0), 0)
            for partition in partitions {
                forEachEntry(in: space.tokens(of: partition)) { entry in
                    encoder.insert(OfferRequest.Entry(token: entry.token, hash: entry.hash))
                    digest &+= entry.hash
                    entryCount += 1
                }
            }
            return .cells(encoder.cells, digest: digest, entryCount: entryCount)
        case .list(let partitions, let from, let limit):
            let (entries, next) = list(partitions, from: from, limit: limit, space)
            return .listed(entries, next: next)
        case .missing(let entries):
            return .missing(missing(of: entries))
        case .load(let entries, let byteLimit):
            // A revalidation would take an entry that is left out for one that was reaped, and give up its own copy.
            let loaded = try loadEntries(entries, byteLimit: min(byteLimit, HandoffLimits.batchBytes)).entries
                .prefix { $0 != .failedRead }
            var found = loaded.compactMap { if case .found(let entry) = $0 { entry } else { nil } }
            if PlantedBug.repairSkipsTombstones.isPlanted {
                found.removeAll { $0.object.siblings.allSatisfy { $0.content == .tombstone } }
            }
            return .loaded(found, count: loaded.count)
        case .describe(let token):
            let (found, isDamaged) = try copies(of: token)
            return .described(
                found.map { TransferEntry(key: $0.key, object: $0.object) },
                isDamaged: isDamaged || found.isEmpty && mayLackRecords,
                hintRecipients: try hintRecipients(of: token),
                isQuarantined: !page(of: .quarantine, tokens: token...token, limit: 1).entries.isEmpty)
        case .survey(let sequence):
            return .surveyed(survey(since: sequence, in: space))
        case .keys(let scan):
            return .keys(try keys(scan, in: space))
        }
    }

    /// Returns the intact objects of a token, and whether another one is damaged. Throws while the disk fails to read,
    /// because that loses nothing: its sectors count as damaged once they are given up.
    private func copies(of token: UInt64) throws(StorageFailure) -> (found: [Entry], isDamaged: Bool) {
        let (found, unreadable) = try current(of: entries(of: token))
        if unreadable.isEmpty || PlantedBug.failedReadIsLoss.isPlanted { return (found, !unreadable.isEmpty) }
        let read: [Entry?] = try entries(of: token).map(object(of:))
        return (read.compactMap(\.self), read.contains { $0 == nil })
    }

    /// Reads the next objects for the scrub, about a batch of them at most.
    func scrub(from first: UInt64, in space: TokenSpace) throws(StorageFailure) -> StorageAnswer {
        let partition = space.partition(of: first)
        let end = space.tokens(of: partition).upperBound
        let page = page(tokens: first...end, limit: Self.pageLimit)
        let (entries, rest) = page.entries.firstBatch
        let last = (rest ?? page.next).map { $0 - 1 } ?? end
        let byteCount = entries.reduce(0) { $0 + $1.byteCount }
        _ = try objects(of: entries)
        // A key that is stored and dropped again during one check can mislead it, but hardly two in a row.
        let isWrong = last == end && (0..<2).allSatisfy { _ in isDigestWrong(of: partition, in: space) }
        return .scrubbed(through: last, records: entries.count, byteCount: byteCount, isDigestWrong: isWrong)
    }

    /// Returns whether the maintained digest of a partition is not that of its entries. Returns `false` if the
    /// partition was written to meanwhile. O(entries).
    package func isDigestWrong(of partition: PartitionID, in space: TokenSpace) -> Bool {
        let maintained = summaries(in: space)[Int(partition.index)]
        var digest: UInt64 = 0
        forEachEntry(in: space.tokens(of: partition)) { digest &+= $0.hash }
        return digest != maintained.digest && summaries(in: space)[Int(partition.index)] == maintained
    }

    private func forEachEntry(in tokens: ClosedRange<UInt64>, _ body: (IndexEntry) -> Void) {
        var next: UInt64? = tokens.lowerBound
        while let first = next {
            let page = page(tokens: first...tokens.upperBound, limit: Self.pageLimit)
            page.entries.forEach(body)
            next = page.next
        }
    }
}

extension [IndexEntry] {
    /// The first entries that fill a batch, with all of their last token, and the token of the next one, if any.
    var firstBatch: (entries: [IndexEntry], next: UInt64?) {
        var byteCount = 0
        for (index, entry) in enumerated() {
            if byteCount >= HandoffLimits.batchBytes, entry.token != self[index - 1].token {
                return (Array(self[..<index]), entry.token)
            }
            byteCount += entry.byteCount
        }
        return (self, nil)
    }
}
