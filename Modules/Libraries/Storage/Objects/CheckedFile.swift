import Hashing
import StateMachines

/// A small file that is replaced as a whole, and verified when it is read. The new content is on disk before the old
/// one is removed, so a failure never loses both.
///
///     magic      4 bytes, "TSF1"
///     checksum   8 bytes, over the content, seeded with its length
///     length     4 bytes
///     content
package struct CheckedFile: Sendable {
    private static let magic: UInt32 = 0x5453_4631
    private static let byteLimit = 64 << 20

    let path: String
    let directory: String
    let fileSystem: any FileSystem

    /// Creates the description of the file at `path`, which is in `directory`.
    package init(path: String, directory: String, fileSystem: any FileSystem) {
        self.path = path
        self.directory = directory
        self.fileSystem = fileSystem
    }

    /// Returns the content, or `nil` if the file does not exist. Throws if it is damaged.
    package func read() throws(StorageFailure) -> ByteBuffer? {
        let file: any StorageFile
        do {
            file = try fileSystem.openFile(path)
        } catch .notFound {
            return nil
        }
        let byteCount = try file.byteCount()
        guard byteCount <= Self.byteLimit else { throw .unsupported("\(path): the file is too large to be valid") }
        var bytes = try file.read(byteCount, at: 0)
        guard bytes.readInteger(as: UInt32.self) == Self.magic, let checksum = bytes.readInteger(as: UInt64.self),
            let length = bytes.readInteger(as: UInt32.self), let content = bytes.readSlice(length: Int(length)),
            Checksum.of(content, seed: UInt64(length)) == checksum
        else { throw .unsupported("\(path): the file is damaged; restore it, or start with an empty data directory") }
        return content
    }

    /// Replaces the content.
    package func replace(with content: ByteBuffer) throws(StorageFailure) {
        let draft = path + ".new"
        do {
            try fileSystem.unlink(draft)
        } catch .notFound {
            // The usual case: there is no old draft.
        }
        let file = try fileSystem.createFile(draft)
        var bytes = ByteBuffer()
        bytes.writeInteger(Self.magic)
        bytes.writeInteger(Checksum.of(content, seed: UInt64(content.readableBytes)))
        bytes.writeInteger(UInt32(content.readableBytes))
        bytes.writeImmutableBuffer(content)
        try file.write([bytes], at: 0)
        try file.dataSync()
        try fileSystem.rename(draft, to: path)
        try fileSystem.syncDirectory(directory)
    }
}
