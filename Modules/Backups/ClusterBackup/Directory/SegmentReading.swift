import Hashing
import StateMachines
import Storage

/// Reads the file of a segment in a backup, one chunk at a time, and checks each record.
struct SegmentReading: Sendable {
    private let file: any StorageFile
    private var check: SegmentCheck
    private var offset = 0
    private var checksum: UInt64 = 0

    init(_ file: any StorageFile, of segment: SealedSegment) {
        self.file = file
        check = SegmentCheck(of: segment)
    }

    /// Reads the chunks that start before `end`. It evicts them from the page cache first, because the cache would
    /// hide a bad write. It evicts them again afterwards, to leave the cache to any node on this host.
    mutating func read(upTo end: Int) throws(StorageFailure) {
        let start = offset
        guard start < end else { return }
        file.evict(end - start, at: start)
        defer { file.evict(offset - start, at: start) }
        while offset < end {
            let chunk = try file.read(BackupRequest.chunkByteCount, at: offset)
            offset += BackupRequest.chunkByteCount
            guard chunk.readableBytes > 0 else { continue }
            checksum = Checksum.of(chunk, seed: checksum)
            check.append(chunk)
        }
    }

    /// Reads the rest, and returns a description of the file, which has to be the segment or its extract.
    consuming func finish(as segment: SealedSegment, at member: NodeID) throws(StorageFailure) -> BackupFile {
        // One byte more shows whether the file is too long.
        try read(upTo: segment.byteCount + 1)
        let isIntact = check.intactByteCount == segment.byteCount
        return BackupFile(member: member, segment: segment, checksum: checksum, isIntact: isIntact)
    }
}
