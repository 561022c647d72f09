import Hashing
package import StateMachines
import Storage

/// The rows that a database of the atomic Redis port has had at one instant, as a file of a backup.
///
///     chunk   length 4 · checksum 8, whose seed is the file's ID plus the chunk's offset · rows
package struct DatabaseFile: Equatable, Sendable {
    private static let headerBytes: Int = 12
    private static let chunkByteLimit: Int = 16 << 20

    package let database: Int
    /// A random number, so that a backup never writes a file of the one before.
    let id: UInt64
    package let keyCount: Int
    package private(set) var byteCount: Int = 0

    package init(database: Int, id: UInt64, keyCount: Int) {
        (self.database, self.id, self.keyCount) = (database, id, keyCount)
    }

    /// Its name in `segments`.
    package var name: String { "atomic-db-\(database)-\(String(id, radix: 16)).rows" }

    static func isName(_ name: String) -> Bool { name.hasPrefix("atomic-db-") && name.hasSuffix(".rows") }

    /// Adds a chunk. The first one creates the file, and the last one syncs it.
    package mutating func append(_ rows: ByteBuffer, isLast: Bool, in directory: BackupDirectory) throws(BackupFailure)
    {
        var header: ByteBuffer = ByteBuffer()
        header.writeMultipleIntegers(UInt32(rows.readableBytes), Checksum.of(rows, seed: id &+ UInt64(byteCount)))
        try BackupFailure.converting { () throws(StorageFailure) in
            let path: String = directory.path(of: self)
            let file: any StorageFile =
                try byteCount == 0 ? directory.fileSystem.createFile(path) : directory.fileSystem.openFile(path)
            try file.write([header, rows], at: byteCount)
            if isLast { try file.dataSync() }
        }
        byteCount += Self.headerBytes + rows.readableBytes
    }

    /// Returns the checked rows of a chunk, and advances to the next one; `nil` at the end.
    package func chunk(at offset: inout Int, in directory: BackupDirectory) throws(BackupFailure) -> ByteBuffer? {
        guard offset < byteCount else { return nil }
        let rows: ByteBuffer? = try BackupFailure.converting { () throws(StorageFailure) -> ByteBuffer? in
            let file: any StorageFile = try directory.fileSystem.openFile(directory.path(of: self))
            var header: ByteBuffer = try file.read(Self.headerBytes, at: offset)
            guard let (length, checksum) = header.readMultipleIntegers(as: (UInt32, UInt64).self),
                length <= Self.chunkByteLimit
            else { return nil }
            let rows: ByteBuffer = try file.read(Int(length), at: offset + Self.headerBytes)
            return Checksum.of(rows, seed: id &+ UInt64(offset)) == checksum ? rows : nil
        }
        guard let rows else { throw .misread(name) }
        offset += Self.headerBytes + rows.readableBytes
        return rows
    }

    /// Reads the file. Returns what is wrong with it, or `nil` if it is as it was written.
    package func damage(in directory: BackupDirectory) -> String? {
        var offset: Int = 0
        do throws(BackupFailure) {
            while try chunk(at: &offset, in: directory) != nil {}
            return nil
        } catch .storage(.notFound) {
            return "it is missing"
        } catch {
            return error == .misread(name) ? "it does not match its checksum" : "\(error)"
        }
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(id)
        for number in [database, keyCount, byteCount] { buffer.writeVarint(UInt64(number)) }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (id, database) = try (buffer.decodeInteger("file"), buffer.decodeCount(limit: 15, "database"))
        (keyCount, byteCount) = try (buffer.decodeCount(limit: .max, "keys"), buffer.decodeCount(limit: .max, "length"))
    }
}
