import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// Raises a shard's version, and finds what it has yet to give to a stream.
struct SurveyOutbox: Step {
    struct Answer {
        let holders: [Attempt]
        /// The end of the outbox, or 0 if that is empty.
        let end: UInt64
    }

    static let kind: StepKind = .surveyOutbox
    static let isRead: Bool = true

    let stream: UInt64
    /// The rows whose holders are wanted.
    let rows: KeyRange
    var version: Int = 0

    func run(in context: StepContext) throws(GroupFailure) -> Answer {
        try context.raiseVersion(to: version)
        let outbox = try Outbox.of(stream, in: context)
        return Answer(
            holders: try context.intents.all(on: rows).map(\.intent.attempt).distinct,
            end: outbox.byteCount > 0 ? outbox.end : 0)
    }
}

struct ReadNotes: Step {
    static let kind: StepKind = .readNotes
    static let isRead: Bool = true

    let stream: UInt64
    let offset: UInt64

    func run(in context: StepContext) throws(GroupFailure) -> [ByteBuffer] {
        try Outbox(stream: stream).notes(from: offset, in: context)
    }
}

/// Removes the notes that their stream has. Returns false if it has more than the shard has ever written.
struct TrimOutbox: Step {
    static let kind: StepKind = .trimOutbox
    static let isRead: Bool = false

    let stream: UInt64
    let mark: UInt64

    func run(in context: StepContext) throws(GroupFailure) -> Bool {
        var outbox = try Outbox.of(stream, in: context)
        guard mark <= outbox.end else { return false }
        try outbox.trim(before: PlantedBug.trimPassesMark.isPlanted ? outbox.end : mark, in: context)
        return true
    }
}

/// Removes the outbox of a stream that takes no more notes.
struct DropOutbox: Step {
    static let kind: StepKind = .dropOutbox
    static let isRead: Bool = false

    let stream: UInt64

    func run(in context: StepContext) throws(GroupFailure) -> Done {
        for rows in Outbox.rows(of: stream) { try context.rows.remove(rows) }
        return Done()
    }
}

/// Returns the outboxes that have notes.
struct ListOutboxes: Step {
    static let kind: StepKind = .listOutboxes
    static let isRead: Bool = true

    init() {}
    init(decoding buffer: inout ByteBuffer) {}
    func encode(into buffer: inout ByteBuffer) {}

    func run(in context: StepContext) throws(GroupFailure) -> [Outbox] { try Outbox.filled(in: context) }
}

extension SurveyOutbox {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(stream: buffer.unpack(), rows: buffer.unpack(), version: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(stream, rows, version) }
}

extension SurveyOutbox.Answer: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(holders: buffer.unpack(), end: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(holders, end) }
}

extension ReadNotes {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(stream: buffer.unpack(), offset: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(stream, offset) }
}

extension DropOutbox {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(stream: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(stream) }
}

extension TrimOutbox {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(stream: buffer.unpack(), mark: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(stream, mark) }
}
