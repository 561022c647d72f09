import StateMachines

/// The rows that a database of the atomic Redis port has had at one instant, as a file of a backup.
package struct DatabaseFile: ChunkedFile, Equatable {
    package let database: Int
    package let id: UInt64
    package let keyCount: Int
    package var byteCount: Int = 0

    package init(database: Int, id: UInt64, keyCount: Int) {
        (self.database, self.id, self.keyCount) = (database, id, keyCount)
    }

    package var name: String { "atomic-db-\(database)-\(String(id, radix: 16)).rows" }

    static func isName(_ name: String) -> Bool { name.hasPrefix("atomic-db-") && name.hasSuffix(".rows") }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(id)
        for number in [database, keyCount, byteCount] { buffer.writeVarint(UInt64(number)) }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (id, database) = try (buffer.decodeInteger("file"), buffer.decodeCount(limit: 15, "database"))
        (keyCount, byteCount) = try (buffer.decodeCount(limit: .max, "keys"), buffer.decodeCount(limit: .max, "length"))
    }
}
