import Causality
import PlantedBugs
import Ring
import StateMachines
import Synchronization

/// Reads objects and hints. Any number of threads can use it, at the same time as the one that writes.
package struct ObjectReader: Sendable {
    let engine: any StorageEngine
    /// The same, if it has a log.
    let logEngine: LogEngine?
    let shared = SharedStoreState()
    /// What the readers of the store's changes use.
    package let changes: ChangeLog = ChangeLog()

    /// Creates a reader of the objects in `engine`.
    package init(engine: any StorageEngine) {
        self.engine = engine
        logEngine = engine as? LogEngine
    }

    /// The result of a read that may not touch the disk.
    package enum CachedObject: Equatable, Sendable {
        /// The copy was in memory.
        case found(Object)
        /// There is no copy.
        case absent
        /// The disk has to be read.
        case wouldBlock
    }

    /// One key in a range of tokens.
    package struct Entry: Equatable, Sendable {
        /// The key's token.
        package var token: UInt64
        /// The key.
        package var key: ByteBuffer
        /// The whole copy.
        package var object: Object
        /// The hash of the key, the context and the live dots.
        package var hash: UInt64
    }

    /// Returns the local copy of a key, or `nil` if there never was one. Throws ``StorageFailure/damaged`` if that is
    /// unknown, because the copy is damaged or may be among the lost records, and ``StorageFailure/busy`` if the
    /// store ``isSuspended``.
    package func read(token: UInt64, key: ByteBuffer) throws(StorageFailure) -> Object? {
        guard !isSuspended || PlantedBug.suspendedStoreIsRead.isPlanted else { throw .busy }
        // Get this before the record, because the loss may be cleared between the two, once the missing records have
        // been recovered.
        let loss = engine.lossSequence
        return try copy(in: try engine.get(.objects, token: token, key: key), loss: loss)
    }

    private func copy(in record: Record?, loss: UInt64) throws(StorageFailure) -> Object? {
        guard let record else {
            if loss > 0 { throw .damaged }
            return nil
        }
        return try Self.newestObject(in: record, loss: loss)
    }

    @inline(__always)
    private static func newestObject(in record: Record, loss: UInt64) throws(StorageFailure) -> Object {
        guard let object = Self.object(in: record), Self.isNewest(object, sequence: record.sequence, loss: loss) else {
            throw .damaged
        }
        return object
    }

    /// Returns whether a copy counts as the newest one, in a store that may lack records below the sequence number
    /// `loss`. An older delete does not, because it may have been followed by a value that was lost.
    static func isNewest(_ object: Object, sequence: UInt64, loss: UInt64) -> Bool {
        sequence >= loss || object.siblings.contains { $0.content != .tombstone }
    }

    /// Returns the context of the local copy of a key, or `nil` if there is none. Does not decode its values.
    package func context(token: UInt64, key: ByteBuffer) throws(StorageFailure) -> CausalContext? {
        guard var value = try engine.intact(.objects, token: token, key: key)?.value else { return nil }
        return try? ObjectRecord.context(decoding: &value)
    }

    /// Returns the local copy of a key, or `nil` if there is none or it is damaged.
    package func intact(token: UInt64, key: ByteBuffer) throws(StorageFailure) -> Object? {
        try engine.intact(.objects, token: token, key: key).flatMap { Self.object(in: $0) }
    }

    /// Reads as ``read(token:key:)`` does, but does not touch the disk.
    package func readIfCached(token: UInt64, key: ByteBuffer) throws(StorageFailure) -> CachedObject {
        guard !isSuspended else { throw .busy }
        let loss = engine.lossSequence
        return switch try engine.getIfCached(.objects, token: token, key: key) {
        case .found(let record): .found(try Self.newestObject(in: record, loss: loss))
        case .absent: try copy(in: nil, loss: loss).map { .found($0) } ?? .absent
        case .wouldBlock: .wouldBlock
        }
    }

    /// Speeds up the next reads of these tokens (``StorageEngine/prefetchIndex(_:)``).
    package func prefetch(_ tokens: [UInt64]) {
        engine.prefetchIndex(tokens)
    }

    /// Returns the entries of one token in the index, at most 64. Nearly always, there is at most one.
    package func entries(of token: UInt64) -> [IndexEntry] {
        engine.scan(.objects, tokens: token...token, after: nil, limit: 64)
    }

    /// Returns what the index has of a token's object, unless it has none or several.
    func onlyRecord(of token: UInt64) -> (hash: UInt64, sequence: UInt64)? {
        if let logEngine {
            return logEngine.catalog.withLock { $0.onlyObject(of: token) }.map { ($0.hash, $0.sequence) }
        }
        let entries: [IndexEntry] = entries(of: token)
        return entries.count == 1 ? (entries[0].hash, entries[0].sequence) : nil
    }

    /// Returns the objects of these entries in the same order. One is `nil` if it was replaced or dropped in the
    /// meantime, or cannot be read.
    package func objects(of entries: [IndexEntry], in space: Space = .objects) throws(StorageFailure) -> [Entry?] {
        try engine.readEach(entries, in: space).map(Self.entry(in:))
    }

    /// Returns the object of an entry, or `nil` if it was replaced or dropped in the meantime, or is damaged. Throws if
    /// the disk fails to read it, unless the engine has given it up.
    package func object(of entry: IndexEntry) throws(StorageFailure) -> Entry? {
        Self.entry(in: try engine.read([entry], in: .objects)[0])
    }

    private static func entry(in record: Record?) -> Entry? {
        guard let record, let object = object(in: record) else { return nil }
        return Entry(token: record.token, key: record.key, object: object, hash: record.hash)
    }

    /// Starts to load the first `limit` objects of a token range into memory, and does not wait for them.
    package func preload(tokens: ClosedRange<UInt64>, limit: Int) {
        engine.prefetch(engine.scan(.objects, tokens: tokens, after: nil, limit: limit), in: .objects)
    }

    /// Returns how many keys a range of tokens has, and their size on disk.
    package func usage(of tokens: ClosedRange<UInt64>) -> SpaceUsage {
        engine.usage(of: .objects, tokens: tokens)
    }

    /// Returns the digest and the size of each partition. O(1) for the token space of the ``ObjectStore``.
    package func summaries(in space: TokenSpace) -> [PartitionSummary] {
        engine.summaries(in: space)
    }

    /// Returns hints for one recipient in the order of tokens, from a token on, and the token to continue from, or
    /// `nil` at the end. Looks at about `limit` hints of all recipients. Returns all hints of a token or none.
    package func hints(
        for recipient: NodeID, from token: UInt64, limit: Int
    ) throws(StorageFailure) -> (hints: [HintRecord], next: UInt64?) {
        let (entries, next) = page(of: .hints, tokens: token...UInt64.max, limit: limit)
        let recipientHints = entries.filter { $0.hash == HintRecord.engineHash(recipient: recipient) }
        var hints: [HintRecord] = []
        for (entry, record) in zip(recipientHints, try engine.readEach(recipientHints, in: .hints)) {
            if let record {
                if let hint = HintRecord(record), hint.recipient == recipient { hints.append(hint) }
            } else {
                hints += try restored(entry, for: recipient)
            }
        }
        return (hints, next)
    }

    /// Returns the hints that a damaged record may stand for. The index has its recipient and token, and the copy under
    /// this token has the key. The key is empty if there is no copy to deliver, or it is damaged as well.
    private func restored(_ hint: IndexEntry, for recipient: NodeID) throws(StorageFailure) -> [HintRecord] {
        guard engine.holds(hint.sequence, of: hint.token, in: .hints) else { return [] }
        let copies = entries(of: hint.token)
        let keys = copies.isEmpty ? [ByteBuffer()] : try objects(of: copies).map { $0?.key ?? ByteBuffer() }
        return keys.map { HintRecord(recipient: recipient, token: hint.token, key: $0, sequence: hint.sequence) }
    }

    /// Returns all recipients for which there are hints, sorted by identity. A recipient is missing if none of its
    /// hints can be read. O(hints).
    package func hintRecipients() throws(StorageFailure) -> [NodeID] {
        var recipients: [UInt64: NodeID] = [:]
        var token: UInt64? = 0
        while let from = token {
            let (entries, next) = page(of: .hints, tokens: from...UInt64.max, limit: 4096)
            for entry in entries where recipients[entry.hash] == nil {
                recipients[entry.hash] = try engine.readEach([entry], in: .hints)[0].flatMap(HintRecord.init)?.recipient
            }
            token = next
        }
        return recipients.values.sorted()
    }

    /// Returns the recipients of the hints with a token that can be read, at most 64.
    package func hintRecipients(of token: UInt64) throws(StorageFailure) -> [NodeID] {
        try engine.readEach(engine.scan(.hints, tokens: token...token, after: nil, limit: 64), in: .hints)
            .compactMap { $0.flatMap(HintRecord.init)?.recipient }
    }

    /// Whether records may be missing, so that no partition is certain to be complete.
    package var mayLackRecords: Bool { engine.lossSequence > 0 }

    /// The number of records that are known to be damaged. If others may be lost without a trace, or the start could
    /// not read them, it is at least 1.
    package var damagedRecords: Int {
        max(engine.statistics.damagedRecords, isComplete ? 0 : 1)
    }

    /// The number of hints, for all recipients.
    package var hintCount: Int { engine.usage(of: .hints, tokens: 0...UInt64.max).records }

    /// Returns index entries from the start of a token range, about `limit` of them, and the token to
    /// continue from, or `nil` at the end of the range. Returns all entries of a token or none.
    package func page(
        of space: Space = .objects, tokens: ClosedRange<UInt64>, limit: Int
    ) -> (entries: [IndexEntry], next: UInt64?) {
        var entries = engine.scan(space, tokens: tokens, after: nil, limit: limit)
        guard entries.count >= limit, let last = entries.last else { return (entries, nil) }
        var cursor = last.cursor
        while true {
            let more = engine.scan(space, tokens: last.token...last.token, after: cursor, limit: 64)
            entries += more
            guard let end = more.last, more.count == 64 else { break }
            cursor = end.cursor
        }
        return (entries, last.token < tokens.upperBound ? last.token + 1 : nil)
    }

    static func object(in record: Record) -> Object? {
        var value = record.value
        return (try? ObjectRecord(decoding: &value))?.object
    }
}
