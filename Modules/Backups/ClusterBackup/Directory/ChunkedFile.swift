import Hashing
import StateMachines
import Storage

/// A file of a backup that the command line writes chunk by chunk.
///
///     chunk   length 4 · checksum 8, whose seed is the file's ID plus the chunk's offset · rows
package protocol ChunkedFile: Sendable {
    /// Its name in `segments`.
    var name: String { get }
    /// A random number, so that a backup never writes a file of the one before.
    var id: UInt64 { get }
    var byteCount: Int { get set }
}

extension ChunkedFile {
    private static var headerBytes: Int { 12 }
    private static var chunkByteLimit: Int { 16 << 20 }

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

    /// Reads the file back, and returns it. If an earlier file is intact and has the same chunks, it removes this one
    /// and returns that, so that backups with hard links go on sharing it.
    package func checked(preferring earlier: Self?, in directory: BackupDirectory) throws(BackupFailure) -> Self {
        var same = earlier?.byteCount == byteCount ? earlier : nil
        var offset = 0
        var earlierOffset = 0
        while let rows = try chunk(at: &offset, in: directory) {
            if (try? same?.chunk(at: &earlierOffset, in: directory)) != rows { same = nil }
        }
        // If this fails, the commit tries again.
        if same != nil { try? directory.fileSystem.unlink(directory.path(of: self)) }
        return same ?? self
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
}
