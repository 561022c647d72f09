import Hashing
import StateMachines

/// A segment of a snapshot. Its bytes never change, so a backup has to copy them only once.
package struct SealedSegment: Hashable, Sendable {
    /// The maximum size of a segment in bytes: the largest batch, and the headers.
    package static let byteLimit = (1 << 30) + (4 << 10)
    /// The maximum number of segments in a store.
    package static let countLimit = Manifest.segmentLimit
    private static let tailByteCount = 4 << 10

    /// The segment's number in its store.
    package let number: UInt32
    let nonce: UInt64
    /// The number of bytes that belong to the log. The file may be longer.
    package let byteCount: Int
    /// A hash of the nonce, the length and the last bytes. The number alone does not identify the content, because a
    /// start may continue the last segment, and a restored disk may continue it differently.
    package let fingerprint: UInt64

    /// The name of the file in the directory of the store or the snapshot.
    package var fileName: String { FileName.segment(number) }

    /// Returns the segments of the snapshot in a directory (``StorageEngine/snapshot(into:)``), oldest first. Reads the
    /// end of each.
    package static func list(in directory: String, on fileSystem: any FileSystem) throws(StorageFailure) -> [Self] {
        let file = try fileSystem.openFile(directory + "/" + FileName.manifest)
        var bytes = try file.read(try file.byteCount(), at: 0)
        guard let manifest = try? Manifest(decoding: &bytes) else { throw .damaged }
        var segments: [Self] = []
        for entry in manifest.segments {
            segments.append(
                try Self(entry, in: try fileSystem.openFile(directory + "/" + FileName.segment(entry.number))))
        }
        return segments
    }

    private init(_ entry: Manifest.Segment, in file: any StorageFile) throws(StorageFailure) {
        // A segment that the last start could not read has no end in the manifest.
        let end = min(try file.byteCount(), entry.end == 0 ? Self.byteLimit : Int(clamping: entry.end))
        let tailStart = max(0, end - Self.tailByteCount)
        (number, nonce, byteCount) = (entry.number, entry.nonce, end)
        fingerprint = Checksum.of(try file.read(end - tailStart, at: tailStart), seed: entry.nonce ^ UInt64(end))
    }

    /// Describes a segment's extract (`SegmentExtractor`), given its size. The fingerprint depends on that size, so
    /// an extract that was cut short does not pass for a smaller one.
    package init(extractOf segment: SealedSegment, byteCount: Int) {
        number = segment.number
        nonce = segment.nonce
        self.byteCount = byteCount
        fingerprint = segment.fingerprint &+ UInt64(truncatingIfNeeded: segment.byteCount - byteCount)
    }

    /// Writes the number in 4 bytes, the nonce and the fingerprint in 8 each, and the length as a varint.
    package func encode(into buffer: inout ByteBuffer) {
        buffer.writeMultipleIntegers(number, nonce, fingerprint)
        buffer.writeVarint(UInt64(byteCount))
    }

    /// Reads what ``encode(into:)`` wrote.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        number = try buffer.decodeInteger("segment number")
        guard number < .max else { throw .invalid("segment number") }
        nonce = try buffer.decodeInteger("segment nonce")
        fingerprint = try buffer.decodeInteger("segment fingerprint")
        byteCount = try buffer.decodeCount(limit: Self.byteLimit, "segment length")
    }
}
