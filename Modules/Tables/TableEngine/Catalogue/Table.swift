import StateMachines
import TableItems

/// A table's entry in the catalogue.
package struct Table: Equatable, Sendable {
    package static let countLimit: Int = 2500
    private static let format: Int = 1

    package var schema: TableSchema
    /// What only the interface reads, such as tags.
    package var settings: ByteBuffer
    /// An edit deletes the table by setting this. The entry goes once its rows have.
    package var isDeleting: Bool = false
    /// Milliseconds since 1970.
    package internal(set) var creationTime: UInt64 = 0
    /// The IDs of the indexes, and of the time to live, that older items are still being added to.
    package internal(set) var building: [UInt64] = []
    /// The row before which all items have been added; `nil` at first.
    var builtRow: ByteBuffer?
    /// What each shard has to be told before the table's last change is complete.
    var fence: Fence?

    package init(_ schema: TableSchema, settings: ByteBuffer = ByteBuffer()) {
        (self.schema, self.settings) = (schema, settings)
    }

    /// The share of the items that the indexes in ``building`` have, from 0 to 1.
    package var progress: Double { Double(builtRow.map(RowKeys.hash(inRow:)) ?? 0) / 0x1p32 }

    var hasWork: Bool { fence != nil || !building.isEmpty }

    /// The IDs under which it has rows.
    var spaces: [UInt64] {
        isDeleting ? [] : [schema.id] + schema.indexes.map(\.id) + (schema.expiry.map { [$0.id] } ?? [])
    }
}

extension Table: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard try buffer.unpack() == Self.format else { throw .invalid("format") }
        (schema, settings, isDeleting) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
        (creationTime, building) = try (buffer.unpack(), buffer.unpack())
        (builtRow, fence) = try (buffer.unpack(), buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.pack(Self.format, schema, settings, isDeleting, creationTime, building, builtRow, fence)
    }
}
