import StateMachines

/// What the reply to a change needs. It is stored for repetitions of the request.
package struct ChangeReport: Equatable, Sendable {
    /// The attributes that the change has asked for.
    package let values: Item?
    /// The units of write capacity that DynamoDB would take for the table: one for each KB.
    package let units: Int
    /// The same for the indexes that have changed, by their IDs.
    package private(set) var indexUnits: [IndexUnits] = []

    package struct IndexUnits: Equatable, Sendable {
        package let id: UInt64
        package let units: Int
    }

    init(values: Item?, from old: Item?, to new: Item?) {
        (self.values, units) = (values, max(1, Self.units(of: old), Self.units(of: new)))
    }

    mutating func measureIndexes(of schema: TableSchema, from old: Item?, to new: Item?) {
        for index in schema.indexes {
            let keys: [ItemKey?] = [old, new].map { $0.flatMap(index.key.key(of:)) }
            let entries: [Item?] = zip([old, new], keys).map { item, key in
                key == nil ? nil : item.map { schema.entry(for: $0, in: index) }
            }
            guard entries[0] != entries[1] else { continue }
            let (before, after): (Int, Int) = (Self.units(of: entries[0]), Self.units(of: entries[1]))
            indexUnits.append(IndexUnits(id: index.id, units: keys[0] == keys[1] ? max(before, after) : before + after))
        }
    }

    private static func units(of item: Item?) -> Int { ((item?.byteCount ?? 0) + 1023) / 1024 }
}

extension ChangeReport: Packable {
    /// Returns whether a report has ``values``, without decoding them.
    package static func hasValues(packed: ByteBuffer) -> Bool { packed.readableBytesView.first == 1 }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (values, units, indexUnits) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(values, units, indexUnits) }
}

extension ChangeReport.IndexUnits: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (id, units) = try (buffer.unpack(), buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) { buffer.pack(id, units) }
}
