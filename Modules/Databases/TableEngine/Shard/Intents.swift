import Causality
import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// One try of a transaction. Its record is in its home shard, under its random ID.
struct Attempt: Hashable, Packable {
    let home: Int
    let id: UInt64

    init(home: Int, id: UInt64) {
        (self.home, self.id) = (home, id)
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (home, id) = try (buffer.unpack(), buffer.unpack())
    }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(home, id) }
}

/// What a write does to a row.
struct RowChange: Packable {
    let key: ByteBuffer
    /// The row's next value, which may be none; `nil` if the row is only held.
    let next: ByteBuffer??
    /// Whether the row belongs to an index, a time to live or a stream.
    let isEntry: Bool

    init(_ key: ByteBuffer, next: ByteBuffer??, isEntry: Bool = false) {
        (self.key, self.next, self.isEntry) = (key, next, isEntry)
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (key, next, isEntry) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) {
        key.encode(into: &buffer)
        next.encode(into: &buffer)
        isEntry.encode(into: &buffer)
    }

    var byteCount: Int { key.readableBytes + (next??.readableBytes ?? 0) }
    var isSetting: Bool { next.map { $0 != nil } ?? false }

    /// The stream to whose outbox it adds a note, in place of a row with its key.
    var stream: UInt64? {
        key.getInteger(at: key.readerIndex) == RowKeys.Tag.note.rawValue ? RowKeys.number(0, in: key) : nil
    }

    func apply(in context: StepContext) throws(GroupFailure) {
        guard let next else { return }
        if let stream, let next { return try Outbox.add(next, to: stream, in: context) }
        if let next { try context.rows.set(key, to: next) } else { try context.rows.remove(key) }
    }
}

/// A change that takes effect if its attempt commits. No other write passes it.
struct Intent: Packable {
    let attempt: Attempt
    /// When it was left.
    let time: UInt64
    let next: ByteBuffer??
    let isEntry: Bool

    init(_ change: RowChange, of attempt: Attempt, time: UInt64) {
        (self.attempt, self.time, next, isEntry) = (attempt, time, change.next, change.isEntry)
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (attempt, time, next, isEntry) = try (buffer.unpack(), buffer.unpack(), buffer.unpack(), buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(attempt, time, next, isEntry) }
}

/// The intents of a shard. They lie side by side, apart from their rows, so that all of them are found at once.
struct Intents {
    typealias Held = (row: ByteBuffer, intent: Intent)

    let context: StepContext

    static func key(on row: ByteBuffer) -> ByteBuffer { RowKeys.key(.intent, rest: row) }

    static func keys(on rows: KeyRange) -> KeyRange {
        KeyRange(start: key(on: rows.start), end: rows.end.map(key) ?? RowKeys.all(.intent).end)
    }

    func intent(on row: ByteBuffer) throws(GroupFailure) -> Intent? { try context.value(for: Self.key(on: row)) }

    func all(on rows: KeyRange = KeyRange(start: ByteBuffer(), end: nil), limit: Int = .max) throws(GroupFailure)
        -> [Held]
    {
        var held: [Held] = []
        try context.scan(Self.keys(on: rows), expecting: limit) { key, value throws(GroupFailure) in
            held.append((RowKeys.rest(of: key, afterNumbers: 0), try Intent(stored: value)))
            return held.count < limit
        }
        return held
    }

    func add(_ change: RowChange, of attempt: Attempt) throws(GroupFailure) {
        if PlantedBug.notePrecedesCommit.isPlanted, change.stream != nil { return try change.apply(in: context) }
        try context.rows.set(Self.key(on: change.key), to: Intent(change, of: attempt, time: context.time.wall).packed)
    }

    /// Removes intents of some attempts, and applies those of the committed ones. Returns whether none is left.
    ///
    /// Entries come first. So a writer that finds its item free need not look at that item's entries in this shard.
    @discardableResult
    func resolve(committed: [Attempt], aborted: [Attempt], limit: Int = .max) throws(GroupFailure) -> Bool {
        let own: [Held] = try all().filter {
            committed.contains($0.intent.attempt) || aborted.contains($0.intent.attempt)
        }
        for (row, intent) in (own.filter(\.intent.isEntry) + own.filter { !$0.intent.isEntry }).prefix(limit) {
            try context.rows.remove(Self.key(on: row))
            if committed.contains(intent.attempt) { try RowChange(row, next: intent.next).apply(in: context) }
        }
        return own.count <= limit
    }
}
