import Causality
import KeyQueries
import PlantedBugs
import Ring
import StateMachines
import Storage

/// A member's answer to a ``LogRead``: from its journal if that reaches back far enough, otherwise from its index.
struct LogReading {
    /// The size of the keys after which a read ends, in bytes.
    static let byteLimit: Int = 128 << 10

    private let read: LogRead
    private let reader: ObjectReader
    private var page: LogPage
    private var byteCount: Int = 0

    /// Finds the place at which the read begins, in a store whose node runs under this ID.
    init(_ read: LogRead, of reader: ObjectReader, boot: UInt64) {
        (self.read, self.reader) = (read, reader)
        page = LogPage(position: LogPosition(boot: boot, sequence: 0), generation: reader.generation)
        let end: UInt64 = reader.changes.end
        switch read.start {
        case .now: page.position.sequence = end
        case .beginning: break
        case .after(let position)
        where position.boot == boot && max(position.sequence, position.search?.end ?? 0) <= end:
            page.position = position
        case .after(let position):
            let known: UInt64? = PlantedBug.feedIgnoresBoots.isPlanted ? end : reader.changes.end(ofBoot: position.boot)
            page.position.sequence = min(position.sequence, known ?? 0)
            if page.position.sequence < position.sequence { page.doubt = .lost }
        }
    }

    /// Returns the answer. May wait for the disk.
    func answer(in space: TokenSpace) throws(StorageFailure) -> LogPage {
        if let page = fromJournal() { return page }
        var reading: LogReading = self
        return try reading.search(in: space)
    }

    /// Returns the answer, or `nil` if it takes a search, or more than `byteLimit` bytes of the journal. Never touches
    /// the disk.
    func fromJournal(byteLimit: Int = .max) -> LogPage? {
        guard page.position.search == nil,
            let journal = reader.changes.journal(after: page.position.sequence, byteLimit: byteLimit), !journal.isCut
        else { return nil }
        var reading: LogReading = self
        let isAtEnd: Bool = journal.allSatisfy { entry in
            guard entry.key.begins(with: read.prefix) else { return true }
            guard !reading.isFull else { return false }
            reading.page.position.sequence = entry.sequence
            reading.report(entry.key, hash: entry.hash)
            return true
        }
        if isAtEnd { (reading.page.position.sequence, reading.page.isAtEnd) = (journal.end, true) }
        return reading.page
    }

    /// Returns the answer from a search for the records that are newer than the position.
    private mutating func search(in space: TokenSpace) throws(StorageFailure) -> LogPage {
        let (reader, start): (ObjectReader, UInt64) = (reader, page.position.sequence)
        let end: UInt64 = page.position.search?.end ?? reader.changes.end
        let summaries: [PartitionSummary] = reader.summaries(in: space)
        var next: UInt64? = page.position.search?.token ?? 0
        var search: KeySearch = KeySearch(
            in: reader, prefix: read.prefix, from: next ?? 0, after: start, limit: read.limit)
        var left: (entries: Int, records: Int, bytes: Int) = (1 << 18, 8192, 16 << 20)
        while let first = next, !isFull, !search.isSpent, left.entries > 0, left.records > 0, left.bytes > 0 {
            let partition: PartitionID = space.partition(of: first)
            let last: UInt64 = space.tokens(of: partition).upperBound
            next = last == .max ? nil : last + 1
            guard summaries[Int(partition.index)].newestSequence > start else { continue }
            let found = search.page(tokens: first...last, limit: 128)
            // A record beyond the end counts too, because it may have replaced a change before the end.
            let (entries, rest) = found.entries.filter { $0.sequence > start }.firstBatch
            let (copies, unreadable, bytes) = try search.copies(of: entries)
            next = rest ?? found.next ?? next
            left = (left.entries - found.entries.count, left.records - entries.count, left.bytes - bytes)
            if !unreadable.isEmpty { page.doubt = .lost }
            for (index, copy) in copies.enumerated() {
                // A position cannot lie between two keys of a token.
                let isLast: Bool = copies.dropFirst(index + 1).first?.token != copy.token && copy.token < .max
                page.position.search = LogPosition.Search(end: end, token: isLast ? copy.token + 1 : copy.token)
                if !copy.state.object.context.isEmpty { report(copy.state.key, hash: copy.hash) }
            }
        }
        page.position.search = next.map { LogPosition.Search(end: end, token: $0) }
        if next == nil { (page.position.sequence, page.isAtEnd) = (end, end == reader.changes.end) }
        // Only now, because a record may be reaped until the search has passed it.
        if reader.changes.reaped > start { page.doubt = max(page.doubt, .reaped) }
        return page
    }

    private var isFull: Bool { page.reports.count >= max(read.limit, 1) || byteCount >= Self.byteLimit }

    private mutating func report(_ key: ByteBuffer, hash: UInt64) {
        page.reports.append(LogPage.Report(key: key, hash: hash, position: page.position))
        byteCount += key.readableBytes
    }
}
