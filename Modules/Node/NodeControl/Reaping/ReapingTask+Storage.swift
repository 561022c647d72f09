import Causality
import Hashing
import ReplicaSync
import Ring
import StateMachines
import Storage

extension ReapingTask {
    /// Carries out a task that only reads.
    func read(from reader: ObjectReader, in space: TokenSpace) throws(StorageFailure) -> StorageAnswer {
        switch self {
        case .scanTombstones(let partitions, let from, let limit):
            try reader.scanTombstones(partitions, from: from, limit: limit, in: space)
        case .confirm(let entries): StorageAnswer(.confirmed(except: try reader.unconfirmedIndices(among: entries)))
        case .scanDoubtful(let generation, let from, let limit):
            try reader.scanDoubtful(under: generation, from: from, limit: limit, in: space)
        case .loadQuarantined(let tokens, let limit): try reader.loadQuarantined(tokens: tokens, limit: limit)
        case .drop, .enter, .suspend, .replace, .quarantine, .discard: .failed
        }
    }
}

extension ObjectReader {
    fileprivate func scanDoubtful(
        under current: ReapGeneration, from: UInt64, limit: Int, in space: TokenSpace
    ) throws(StorageFailure) -> StorageAnswer {
        guard let first = page(tokens: from...UInt64.max, limit: 1).entries.first else {
            return .scanned([], next: nil)
        }
        let last = space.tokens(of: space.partition(of: first.token)).upperBound
        let page = page(tokens: first.token...last, limit: limit)
        // Tombstones cannot bring anything back, and may be deletes that the witnesses have missed.
        let bound = firstYoungSequence(under: current)
        // A vote for one can, if it hides a value.
        func hasValue(_ entry: IndexEntry) throws(StorageFailure) -> Bool {
            if !entry.isDeleted || !hasRegisters { return !entry.isDeleted }
            return try objects(of: [entry])[0]?.object.hidesValue ?? false
        }
        var doubtful: [OfferRequest.Entry] = []
        for entry in page.entries where entry.sequence < bound {
            if try hasValue(entry) { doubtful.append(OfferRequest.Entry(entry)) }
        }
        return .scanned(
            doubtful,
            next: page.next ?? (last == .max ? nil : last + 1))
    }

    fileprivate func loadQuarantined(tokens: ClosedRange<UInt64>, limit: Int) throws(StorageFailure) -> StorageAnswer {
        let page = page(of: .quarantine, tokens: tokens, limit: limit)
        let (entries, rest) = page.entries.firstBatch
        let loaded = zip(entries, try objects(of: entries, in: .quarantine)).map { entry, found in
            found.map { LoadedEntry.found(TransferEntry(key: $0.key, object: $0.object)) }
                ?? (isDestroyed(entry, in: .quarantine) ? .unreadable : .failedRead)
        }
        return .quarantined(entries.map(OfferRequest.Entry.init), loaded, next: rest ?? page.next)
    }
}

extension OfferRequest.Entry {
    init(_ entry: IndexEntry) {
        self.init(token: entry.token, hash: entry.hash)
    }
}
