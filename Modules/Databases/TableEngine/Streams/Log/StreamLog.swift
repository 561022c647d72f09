import Causality
import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// The positions between which a stream has records.
package struct LogExtent: Equatable, Sendable {
    /// The position of the last record that is gone, and that of the last of all. Both are 0 at first.
    package internal(set) var start: UInt64 = 0
    package internal(set) var end: UInt64 = 0
    package internal(set) var recordCount: Int = 0
    package internal(set) var isClosed: Bool = false

    package var byteCount: UInt64 { end &- start }
}

/// The records of a stream, in the group that orders them. A stream without this row has an empty log.
struct StreamLog {
    /// It follows any position that a lost log can have given out.
    private static let lostEnd: UInt64 = 1 << 62

    let stream: UInt64
    private(set) var extent: LogExtent = LogExtent()
    /// The time of the last record, or of the closing.
    private(set) var time: UInt64 = 0
    /// The time of the first record that is left. It is 0 after a loss, until the next trim.
    private(set) var oldestTime: UInt64 = 0
    /// For each shard, the offset of the next note.
    private(set) var marks: [UInt64] = []

    var key: ByteBuffer { RowKeys.key(.log, stream) }
    var records: KeyRange { RowKeys.all(.logged, in: stream) }

    static func of(_ stream: UInt64, in context: StepContext) throws(GroupFailure) -> StreamLog {
        try context.value(for: RowKeys.key(.log, stream)) ?? StreamLog(stream: stream)
    }

    /// Returns the ranges in which its group has rows of a stream.
    static func rows(of stream: UInt64) -> [KeyRange] {
        [RowKeys.all(.log, in: stream), RowKeys.all(.logged, in: stream)]
    }

    func mark(of shard: Int) -> UInt64 { shard < marks.count ? marks[shard] : 0 }

    func records(after position: UInt64) -> KeyRange {
        records.after(RowKeys.key(.logged, stream, position), isReversed: false)
    }

    func store(in context: StepContext) throws(GroupFailure) { try context.rows.set(key, to: packed) }

    /// Adds those of a shard's notes that follow its mark without a gap.
    mutating func append(_ run: AppendNotes.Run, in context: StepContext) throws(GroupFailure) {
        guard !extent.isClosed, run.shard < Sharding.widest.count else { return }
        while marks.count <= run.shard { marks.append(0) }
        var next = run.start
        for note in run.notes {
            let offset = exchange(&next, with: next &+ UInt64(note.readableBytes))
            if offset < marks[run.shard], !PlantedBug.appendIgnoresMark.isPlanted { continue }
            if offset > marks[run.shard], !PlantedBug.appendPassesGap.isPlanted { return }
            marks[run.shard] = max(marks[run.shard], next)
            try advanceTime(in: context)
            if extent.recordCount == 0 { oldestTime = time }
            extent.end &+= UInt64(note.readableBytes)
            extent.recordCount += 1
            var value = ByteBuffer(capacity: 8 + note.readableBytes)
            value.writeInteger(time)
            value.writeImmutableBuffer(note)
            try context.rows.set(RowKeys.key(.logged, stream, extent.end), to: value)
        }
    }

    mutating func close(in context: StepContext) throws(GroupFailure) {
        if !exchange(&extent.isClosed, with: true) { try advanceTime(in: context) }
    }

    /// Removes the records up to a position.
    mutating func trim(through position: UInt64, in context: StepContext) throws(GroupFailure) {
        let rest = records(after: position)
        try context.rows.remove(records.before(rest.start))
        let first = try firstRecord(after: position, in: context)
        extent.start = first?.start ?? extent.end
        extent.recordCount = try context.rows.count(in: rest)
        oldestTime = first?.time ?? time
    }

    /// Removes the oldest records, so that at least some bytes are freed if it has as many.
    mutating func free(_ byteCount: UInt64, in context: StepContext) throws(GroupFailure) {
        let last = try firstRecord(after: extent.start &+ byteCount &- 1, in: context)
        try trim(through: last?.end ?? extent.end, in: context)
    }

    /// Returns the position after which all records have at least some time.
    func position(before wanted: UInt64, in context: StepContext) throws(GroupFailure) -> UInt64 {
        var low = extent.start
        var high = extent.end
        while low < high, let middle = try firstRecord(after: low + (high - low) / 2, in: context) {
            if middle.time < wanted { low = middle.end } else { high = min(middle.start, high - 1) }
        }
        return low
    }

    /// Gives up the records before the end of a gap, so that no reader passes that unawares. It touches no page,
    /// because further ones may be lost. The next trim removes the rows, and counts the others.
    mutating func begin(after gap: KeyRange) {
        guard gap.overlap(with: records) != nil else { return }
        var last = extent.end
        if var bound = gap.end, records.contains(bound) {
            // The bound of a page may be only the beginning of a key.
            bound.writeInteger(UInt64(0))
            last = min(last, max(RowKeys.number(1, in: bound), 1) - 1)
        }
        extent.start = max(extent.start, last)
        if extent.start == extent.end { extent.recordCount = 0 }
        oldestTime = 0
    }

    /// Returns what takes the place of a log whose marks are lost. It tells each reader that records are gone.
    static func lost(_ stream: UInt64, in context: StepContext) throws(GroupFailure) -> StreamLog {
        var log = StreamLog(stream: stream, extent: LogExtent(start: lostEnd, end: lostEnd))
        try log.close(in: context)
        return log
    }

    func firstRecord(after position: UInt64, in context: StepContext) throws(GroupFailure)
        -> (start: UInt64, end: UInt64, time: UInt64)?
    {
        guard var row = try context.rows.rows(in: records(after: position), limit: 1).first else { return nil }
        let time: UInt64 = row.value.readInteger() ?? 0
        let end = RowKeys.number(1, in: row.key)
        return (end &- UInt64(row.value.readableBytes), end, time)
    }

    /// An early time would make a record expire at once, and a late one would be that of all further records.
    private mutating func advanceTime(in context: StepContext) throws(GroupFailure) {
        guard let now = context.time.latest else {
            throw GroupFailure(.busy, "the node that runs the stream has not checked its clock yet: try again later")
        }
        time = PlantedBug.streamTimeGoesBack.isPlanted ? now : max(time, now)
    }
}

extension TableGroup {
    package static let logs: [TableGroup] = (0..<16).map(log)

    /// Returns the group that has the log of a stream.
    package static func home(ofStream id: UInt64) -> TableGroup { logs[Int(id % UInt64(logs.count))] }
}

extension LogExtent: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(
            start: buffer.unpack(), end: buffer.unpack(), recordCount: buffer.unpack(), isClosed: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(start, end, recordCount, isClosed) }
}

extension StreamLog: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(
            stream: buffer.unpack(), extent: buffer.unpack(), time: buffer.unpack(), oldestTime: buffer.unpack(),
            marks: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(stream, extent, time, oldestTime, marks) }
}
