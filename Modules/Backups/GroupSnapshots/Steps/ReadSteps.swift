import PlantedBugs
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// Reads some ranges of a pin: all of their rows, or the changes since an earlier pin.
struct ReadRows: SnapshotStep {
    static let kind: SnapshotProgram.Kind = .readRows

    let ranges: [KeyRange]
    let pin: UInt64
    let earlier: UInt64?
    let start: ByteBuffer
    let byteLimit: Int

    func run(on rows: GroupRows) throws(GroupFailure) -> SnapshotRows {
        try rows.select(pin)
        let read = try RangeRead(
            ranges, within: KeyRange(start: start, end: nil), of: rows, since: earlier, byteLimit: byteLimit)
        return SnapshotRows(rows: read.rows.map { ChangedRow(key: $0.key, value: $0.value) }, next: read.next)
    }
}

/// Reads which of some attempts have committed in a pin of their home.
struct ReadRecords: SnapshotStep {
    static let kind: SnapshotProgram.Kind = .readRecords

    let attempts: [UInt64]
    let pin: UInt64

    func run(on rows: GroupRows) throws(GroupFailure) -> [UInt64] {
        if !PlantedBug.liveRecordSettlesIntent.isPlanted { try rows.select(pin) }
        return try PinnedTables.committed(among: attempts, in: rows)
    }
}

extension ShardRead: SnapshotStep {
    static var kind: SnapshotProgram.Kind { .readItems }
}

extension ReadRows {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(
            ranges: buffer.unpack(), pin: buffer.unpack(), earlier: buffer.unpack(), start: buffer.unpack(),
            byteLimit: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(ranges, pin, earlier, start, byteLimit) }
}

extension ReadRecords {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(attempts: buffer.unpack(), pin: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(attempts, pin) }
}
