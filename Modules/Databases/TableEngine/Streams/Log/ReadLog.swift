import Causality
import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// Reads the state of a log, and makes an iterator for a time, or else for its end.
struct InspectLog: Step {
    struct Answer {
        let log: StreamLog
        let iterator: StreamIterator
    }

    static let kind: StepKind = .inspectLog
    static let isRead: Bool = true

    let stream: UInt64
    var time: UInt64?

    func run(in context: StepContext) throws(GroupFailure) -> Answer {
        let log = try StreamLog.of(stream, in: context)
        let position = if let time { try log.position(before: time, in: context) } else { log.extent.end }
        return Answer(log: log, iterator: StreamIterator(position: position, time: context.time.latest ?? 0))
    }
}

/// Reads the records after an iterator: at least one, and no more than fit into a page.
struct ReadLog: Step {
    enum Answer {
        case page(StreamPage)
        case trimmed
        case expired
    }

    static let kind: StepKind = .readLog
    static let isRead: Bool = true

    let stream: UInt64
    let iterator: StreamIterator
    let limit: Int

    func run(in context: StepContext) throws(GroupFailure) -> Answer {
        if iterator.time > 0, context.hasPassed(context.limits.iteratorAge, since: iterator.time) { return .expired }
        let log = try StreamLog.of(stream, in: context)
        let start = iterator.position ?? log.extent.start
        guard start >= log.extent.start || PlantedBug.trimmedRecordsAreSkipped.isPlanted, start <= log.extent.end else {
            return .trimmed
        }
        let records = start == log.extent.end ? [] : try records(of: log, after: start, in: context)
        let position = records.last?.position ?? start
        let isAtEnd = position == log.extent.end
        let next = StreamIterator(position: position, time: context.time.latest ?? 0)
        return .page(
            StreamPage(
                records: records, next: isAtEnd && log.extent.isClosed ? nil : next,
                remainder: isAtEnd ? 0 : try context.rows.count(in: log.records(after: position))))
    }

    private func records(of log: StreamLog, after start: UInt64, in context: StepContext) throws(GroupFailure)
        -> [StreamRecord]
    {
        var records: [StreamRecord] = []
        var byteCount = 0
        try context.rows.scan(log.records(after: start), isReversed: false) { key, value throws(GroupFailure) in
            byteCount += value.readableBytes
            guard records.isEmpty || byteCount <= TableLimits.pageBytes else { return false }
            var note = value
            let time: UInt64 = note.readInteger() ?? 0
            records.append(
                StreamRecord(position: RowKeys.number(1, in: key), time: time, note: try ChangeNote(stored: note)))
            return records.count < limit
        }
        return records
    }
}

extension ReadLog.Answer: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try buffer.decodeCount(limit: 2, "answer") {
        case 0: self = try .page(buffer.unpack())
        case 1: self = .trimmed
        default: self = .expired
        }
    }

    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .page(let page): buffer.pack(0, page)
        case .trimmed: buffer.pack(1)
        case .expired: buffer.pack(2)
        }
    }
}

extension InspectLog {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(stream: buffer.unpack(), time: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(stream, time) }
}

extension InspectLog.Answer: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(log: buffer.unpack(), iterator: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(log, iterator) }
}

extension ReadLog {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(stream: buffer.unpack(), iterator: buffer.unpack(), limit: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(stream, iterator, limit) }
}
