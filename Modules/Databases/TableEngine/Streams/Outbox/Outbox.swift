import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// The notes that a shard keeps until their stream has them. The offset of a note is the size of all earlier ones.
struct Outbox {
    let stream: UInt64
    /// The offsets of the first note that is left, and of the next one.
    private(set) var start: UInt64 = 0
    private(set) var end: UInt64 = 0

    var byteCount: UInt64 { end &- start }

    static func of(_ stream: UInt64, in context: StepContext) throws(GroupFailure) -> Outbox {
        try context.value(for: RowKeys.key(.outbox, stream)) ?? Outbox(stream: stream)
    }

    /// Returns the outboxes that have notes.
    static func filled(in context: StepContext) throws(GroupFailure) -> [Outbox] {
        try context.values(in: RowKeys.all(.outbox)).filter { $0.byteCount > 0 }
    }

    /// Returns the ranges in which a shard has rows of a stream.
    static func rows(of stream: UInt64) -> [KeyRange] {
        [RowKeys.all(.outbox, in: stream), RowKeys.all(.note, in: stream)]
    }

    /// Returns the change that adds a note. As an entry, it is resolved before its item is free for the next write.
    static func change(adding note: ByteBuffer, on row: ByteBuffer, place: Int, to stream: UInt64) -> RowChange {
        RowChange(RowKeys.key(.note, stream, UInt64(place), rest: row), next: note, isEntry: true)
    }

    static func add(_ note: ByteBuffer, to stream: UInt64, in context: StepContext) throws(GroupFailure) {
        var outbox = try of(stream, in: context)
        context.handover.add(note, at: outbox.end, of: stream, within: context.limits.carriedNoteBytes)
        if !PlantedBug.noteIsOnlyHandedOver.isPlanted {
            try context.rows.set(RowKeys.key(.note, stream, outbox.end), to: note)
        }
        outbox.end &+= UInt64(note.readableBytes)
        try context.rows.set(RowKeys.key(.outbox, stream), to: outbox.packed)
    }

    /// Throws if some changes store data, and would add to an outbox that is full. The items bound the other notes.
    ///
    /// It reads the outboxes in any case, because a lost page has to fail a write now, and not its resolution.
    static func checkRoom(for changes: [RowChange], in context: StepContext) throws(GroupFailure) {
        for stream in changes.compactMap(\.stream).distinct {
            let outbox = try of(stream, in: context)
            _ = try context.rows.value(for: RowKeys.key(.note, stream, outbox.end))
            let isFull = outbox.byteCount > context.limits.outboxBytes
            guard isFull, context.addsData, !PlantedBug.outboxHasNoBound.isPlanted else { continue }
            throw GroupFailure(.busy, "the table's stream is too far behind its writes: try again later")
        }
    }

    /// Returns the first notes from an offset on, as far as none is missing.
    func notes(from offset: UInt64, in context: StepContext) throws(GroupFailure) -> [ByteBuffer] {
        var notes: [ByteBuffer] = []
        var next = offset
        try context.scan(RowKeys.all(.note, in: stream).from(RowKeys.key(.note, stream, offset)), expecting: 1) {
            key, note in
            guard RowKeys.number(1, in: key) == next else { return false }
            notes.append(note)
            next &+= UInt64(note.readableBytes)
            return next &- offset < context.limits.noteBatchBytes
        }
        return notes
    }

    mutating func trim(before offset: UInt64, in context: StepContext) throws(GroupFailure) {
        guard offset > start else { return }
        try context.rows.remove(RowKeys.all(.note, in: stream).before(RowKeys.key(.note, stream, offset)))
        start = offset
        if start == end, PlantedBug.emptyOutboxBeginsAgain.isPlanted { self = Outbox(stream: stream) }
        try context.rows.set(RowKeys.key(.outbox, stream), to: packed)
    }
}

extension Outbox: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(stream: buffer.unpack(), start: buffer.unpack(), end: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(stream, start, end) }
}
