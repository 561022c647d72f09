import RowGroups
import StateMachines
import TableItems

/// The state of an attempt. It exists before the first intent, and a committed one until the last is resolved. So an
/// intent without a record is aborted, and aborting is removing the record.
struct Record {
    let time: UInt64
    /// The other shards that have intents, once the attempt has committed.
    let shards: [Int]?

    var isCommitted: Bool { shards != nil }

    static func find(_ id: UInt64, in context: StepContext) throws(GroupFailure) -> Record? {
        try context.value(for: RowKeys.key(.record, id))
    }

    static func remove(_ ids: [UInt64], in context: StepContext) throws(GroupFailure) {
        for id in ids { try context.rows.remove(RowKeys.key(.record, id)) }
    }

    func store(as id: UInt64, in context: StepContext) throws(GroupFailure) {
        try context.rows.set(RowKeys.key(.record, id), to: packed)
    }
}

extension Record: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (time, shards) = try (buffer.unpack(), buffer.unpack())
    }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(time, shards) }
}
