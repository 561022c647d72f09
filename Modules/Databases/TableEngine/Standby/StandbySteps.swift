import RowGroups
import StateMachines
import TableItems

/// Reads the first of some rows, up to the one that reaches a size. It ignores intents, which a standby does not have.
struct ReadValues: Step {
    static let kind: StepKind = .readValues
    static let isRead: Bool = true

    let keys: [ByteBuffer]
    var byteLimit: Int = TableLimits.pageBytes

    func run(in context: StepContext) throws(GroupFailure) -> [ByteBuffer?] {
        var values: [ByteBuffer?] = []
        var byteCount = 0
        for key in keys where byteCount < byteLimit {
            let value = try context.rows.value(for: key)
            values.append(value)
            byteCount += value?.readableBytes ?? 0
        }
        return values
    }
}

/// Swaps the catalogue's row with the progress of a standby or the claim of a restore, and returns what it then has.
struct SwapStandbyRecord: Step {
    static let kind: StepKind = .swapStandbyRecord
    static let isRead: Bool = false

    let key: ByteBuffer
    let old: ByteBuffer?
    let new: ByteBuffer

    func run(in context: StepContext) throws(GroupFailure) -> ByteBuffer? {
        let current = try context.rows.value(for: key)
        guard current == old else { return current }
        try context.rows.set(key, to: new)
        return new
    }
}

extension ReadValues {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(keys: buffer.unpack(), byteLimit: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(keys, byteLimit) }
}

extension SwapStandbyRecord {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(key: buffer.unpack(), old: buffer.unpack(), new: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(key, old, new) }
}
