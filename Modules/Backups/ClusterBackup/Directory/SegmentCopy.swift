import Hashing
import StateMachines
import Storage

/// A segment that is being copied into a backup. The file gets its name only when all of it is on disk.
package struct SegmentCopy: Sendable {
    static let draftSuffix = ".part"
    /// The number of bytes that are synced and read back together. If this were done once for the whole file, it
    /// would stall a node that uses the same disk or processors.
    private static let syncInterval = 4 * BackupRequest.chunkByteCount

    private let directory: BackupDirectory
    private let member: NodeID
    private let segment: SealedSegment
    private let path: String
    private let file: any StorageFile
    private var reading: SegmentReading
    private var offset = 0
    private var checksum: UInt64 = 0

    /// Begins the copy of a member's segment.
    package init(of segment: SealedSegment, at member: NodeID, in directory: BackupDirectory) throws(BackupFailure) {
        let path = directory.path(of: segment, at: member)
        try? directory.fileSystem.unlink(path + Self.draftSuffix)
        file = try BackupFailure.converting { () throws(StorageFailure) in
            try directory.fileSystem.createFile(path + Self.draftSuffix)
        }
        reading = SegmentReading(file, of: segment)
        self.directory = directory
        self.member = member
        self.segment = segment
        self.path = path
    }

    /// The request for the next chunk, and the size that it must have; `nil` if all are there.
    package var nextChunk: (action: BackupRequest.SnapshotAction, byteCount: Int)? {
        guard offset < segment.byteCount else { return nil }
        return (
            .read(segment: segment.number, offset: offset),
            min(BackupRequest.chunkByteCount, segment.byteCount - offset)
        )
    }

    /// Writes the next chunk.
    package mutating func append(_ chunk: ByteBuffer) throws(BackupFailure) {
        let end = offset + chunk.readableBytes
        try BackupFailure.converting { () throws(StorageFailure) in
            try file.write([chunk], at: offset)
            guard end.isMultiple(of: Self.syncInterval) else { return }
            try file.dataSync()
            try reading.read(upTo: end)
        }
        offset = end
        checksum = Checksum.of(chunk, seed: checksum)
    }

    /// Syncs the file, gives it its name, and reads the rest of it back.
    package func finish() throws(BackupFailure) -> BackupFile {
        try finish(as: segment)
    }

    /// Does the same for a file whose chunks were those of the segment's extract.
    func finish(as stored: SealedSegment) throws(BackupFailure) -> BackupFile {
        let copy = try BackupFailure.converting { () throws(StorageFailure) in
            try file.dataSync()
            try directory.fileSystem.rename(path + Self.draftSuffix, to: directory.path(of: stored, at: member))
            return try reading.finish(as: stored, at: member)
        }
        guard copy.checksum == checksum else { throw .misread(copy.name) }
        return copy
    }
}
