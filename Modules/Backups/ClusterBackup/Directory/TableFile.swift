import StateMachines

/// A table in a backup, in DynamoDB's JSON. The first chunk has its definition, and each further one an array of items.
package struct TableFile: ChunkedFile, Equatable {
    package let table: String
    package let id: UInt64
    package var itemCount: Int = 0
    package var byteCount: Int = 0

    package init(table: String, id: UInt64) {
        (self.table, self.id) = (table, id)
    }

    /// The name of the table could be too long for that of a file.
    package var name: String { "table-\(String(id, radix: 16)).items" }

    static func isName(_ name: String) -> Bool { name.hasPrefix("table-") && name.hasSuffix(".items") }

    fileprivate init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (id, table) = try (buffer.decodeInteger("file"), buffer.decodePrefixedString(limit: 255, "table"))
        itemCount = try buffer.decodeCount(limit: .max, "items")
        byteCount = try buffer.decodeCount(limit: .max, "length")
    }
}

/// What a manifest says about tables.
package struct BackedUpTables: Equatable, Sendable {
    /// Stands for all tables, if not even their names are known. It is not a valid name.
    package static let all: String = "*"
    private static let countLimit: Int = 1 << 16

    package var files: [TableFile] = []
    /// The names of those that were not copied whole.
    package var omitted: [String] = []

    init() {}

    /// Writes nothing for a cluster without tables.
    func encode(into buffer: inout ByteBuffer) {
        guard self != BackedUpTables() else { return }
        buffer.writeList(files) { file, buffer in
            buffer.writeInteger(file.id)
            buffer.writePrefixed(file.table)
            for number in [file.itemCount, file.byteCount] { buffer.writeVarint(UInt64(number)) }
        }
        buffer.writeList(omitted) { $1.writePrefixed($0) }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard buffer.readableBytes > 0 else { return }
        files = try buffer.decodeList(limit: Self.countLimit, "table count", TableFile.init(decoding:))
        omitted = try buffer.decodeList(limit: Self.countLimit, "table count") {
            (buffer: inout ByteBuffer) throws(DecodingFailure) in try buffer.decodePrefixedString(limit: 255, "table")
        }
        guard self != BackedUpTables() else { throw .invalid("table count") }
    }
}
