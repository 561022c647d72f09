import StateMachines
import TableItems

/// A table's entry in the catalogue.
package struct Table: Equatable, Sendable {
    package static let countLimit: Int = 2500
    static let tooMany: TableError = TableError(.limitExceeded, "The cluster has its limit of \(countLimit) tables")
    private static let format: Int = 1
    /// The same layout, while a table is arriving. A release without drafts must not use such a table.
    private static let arrivingFormat: Int = 2
    /// The same layout, for a placeholder.
    private static let placeholderFormat: Int = 3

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
    /// Whether it was a draft, and its fence has not reached all shards. Its items cannot be used until then.
    package internal(set) var isArriving: Bool = false
    /// Whether it only keeps its name for a restore. It takes no items, and snapshots leave it out. This never changes.
    package var isPlaceholder: Bool = false

    package init(_ schema: TableSchema, settings: ByteBuffer = ByteBuffer()) {
        (self.schema, self.settings) = (schema, settings)
    }

    /// The share of the items that the indexes in ``building`` have, from 0 to 1.
    package var progress: Double { Double(builtRow.map(RowKeys.hash(inRow:)) ?? 0) / 0x1p32 }

    package var shardCount: Int { schema.sharding.count }

    /// What a restore needs to create the same table: its schema without IDs, shards and stream, and its settings.
    package var definition: Table {
        var bare = TableSchema(name: schema.name, key: schema.key, indexes: schema.indexes)
        for place in bare.indexes.indices { bare.indexes[place].id = 0 }
        bare.expiry = schema.expiry.map { ExpirySchema(attribute: $0.attribute) }
        return Table(bare, settings: settings)
    }

    /// Whether requests for items find it.
    package var hasItems: Bool { !isDeleting && !isPlaceholder }

    /// Whether it has a stream, and writers from before its last change may still be at work.
    package var isStreamSettling: Bool { fence != nil && openStream != nil }

    var openStream: StreamSchema? { isDeleting ? nil : schema.enabledStream }

    var hasWork: Bool { fence != nil || !building.isEmpty }

    /// The IDs under which it has rows.
    var spaces: [UInt64] {
        isDeleting ? [] : [schema.id] + schema.indexes.map(\.id) + (schema.expiry.map { [$0.id] } ?? [])
    }

    /// Returns the table with a random ID in place of each that is 0.
    func withIDs(from generator: inout SeededGenerator) -> Table {
        var table: Table = self
        func fill(_ id: inout UInt64) { while id == 0 { id = generator.next() } }
        fill(&table.schema.id)
        for place in table.schema.indexes.indices { fill(&table.schema.indexes[place].id) }
        if var expiry = table.schema.expiry {
            fill(&expiry.id)
            table.schema.expiry = expiry
        }
        if var stream = table.schema.stream {
            fill(&stream.id)
            table.schema.stream = stream
        }
        return table
    }
}

extension Table: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let format: Int = try buffer.unpack()
        guard (Self.format...Self.placeholderFormat).contains(format) else { throw .invalid("format") }
        isArriving = format == Self.arrivingFormat
        isPlaceholder = format == Self.placeholderFormat
        (schema, settings, isDeleting) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
        (creationTime, building) = try (buffer.unpack(), buffer.unpack())
        (builtRow, fence) = try (buffer.unpack(), buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.pack(isPlaceholder ? Self.placeholderFormat : isArriving ? Self.arrivingFormat : Self.format)
        buffer.pack(schema, settings, isDeleting, creationTime, building, builtRow, fence)
    }
}
