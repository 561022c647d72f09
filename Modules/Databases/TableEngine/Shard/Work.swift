import StateMachines
import TableItems

/// The part of a write that concerns one shard.
enum Work: Packable {
    struct Action: Packable {
        /// The place of its table among those of the work.
        let table: Int
        let row: ByteBuffer
        /// `nil` for a read, which reports an optional ``StoredItem``.
        let change: ItemChange?

        init(table: Int, row: ByteBuffer, change: ItemChange?) {
            (self.table, self.row, self.change) = (table, row, change)
        }

        init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
            (table, row, change) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
        }

        func encode(into buffer: inout ByteBuffer) { buffer.pack(table, row, change) }
    }

    case items([TableSchema], [Action])
    /// The entries of indexes for items of other shards. It has no result.
    case entries([RowChange])
    /// Adds some items to all indexes of the schema. Reports the optional row at which to go on.
    case backfill(TableSchema, from: ByteBuffer)
    /// Deletes some items that have expired. Reports whether there may be more.
    case expire(TableSchema)
    /// Reports a ``Series/Report``.
    case series(Series)

    var series: Series? { if case .series(let series) = self { series } else { nil } }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try Int(decoding: &buffer) {
        case 0:
            let (schemas, actions): ([TableSchema], [Action]) = try (buffer.unpack(), buffer.unpack())
            guard actions.allSatisfy({ $0.table < schemas.count }) else { throw .invalid("table") }
            self = .items(schemas, actions)
        case 1: self = try .entries(buffer.unpack())
        case 2: self = try .backfill(buffer.unpack(), from: buffer.unpack())
        case 3: self = try .expire(buffer.unpack())
        case 4: self = try .series(buffer.unpack())
        default: throw .invalid("work")
        }
    }

    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .items(let schemas, let actions): buffer.pack(0, schemas, actions)
        case .entries(let changes): buffer.pack(1, changes)
        case .backfill(let schema, let row): buffer.pack(2, schema, row)
        case .expire(let schema): buffer.pack(3, schema)
        case .series(let series): buffer.pack(4, series)
        }
    }
}
