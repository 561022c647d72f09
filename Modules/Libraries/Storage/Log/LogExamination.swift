import StateMachines
import Synchronization

/// Reads a whole log in steps, and has compaction save the segments in which it finds damage.
///
/// Reads and the scrub meet only live objects. But a backup refuses a segment with any wrong byte.
package struct LogExamination {
    private static let stepByteCount: Int = 32 << 20

    private let engine: LogEngine

    /// Returns `nil` for a store without a log.
    package init?(of reader: ObjectReader) {
        guard let engine = reader.logEngine else { return nil }
        self.engine = engine
    }

    /// Whether compaction has yet to find out which records of a damaged segment are live.
    package var awaitsCompaction: Bool { engine.catalog.withLock { $0.segments.contains { $0.condition == .damaged } } }

    /// Takes a step from a position, which is 0 for the first. Returns the next one, or `nil` at the end of the log.
    package func step(from position: UInt64) throws(StorageFailure) -> UInt64? {
        let number: UInt32 = UInt32(position >> 32)
        let next: SegmentState? = engine.catalog.withLock { $0.segments.first { $0.number >= number } }
        guard let segment = next else { return nil }
        var offset: Int = segment.number == number ? Int(position & 0xffff_ffff) : 0
        var isDamaged: Bool = false
        if offset < SegmentHeader.byteCount {
            offset = SegmentHeader.byteCount
            if var bytes = try? segment.file.read(offset, at: 0) {
                isDamaged =
                    (try? SegmentHeader(decoding: &bytes))
                    != SegmentHeader(number: segment.number, nonce: segment.nonce)
            }
        }
        let end: Int = offset + Self.stepByteCount
        while !isDamaged, segment.condition == .sound, offset < segment.end {
            guard offset < end else { return UInt64(segment.number) << 32 | UInt64(offset) }
            guard let chunk = try engine.readChunk(of: segment, from: offset, budget: 1 << 20) else { break }
            (offset, isDamaged) = (chunk.end, chunk.hasGap)
        }
        if isDamaged { noteDamage(in: segment.number) }
        return (UInt64(segment.number) + 1) << 32
    }

    private func noteDamage(in number: UInt32) {
        engine.catalog.withLock { catalog in
            guard let index = catalog.index(of: number) else { return }
            catalog.segments[index].condition.noteDamage()
            catalog.noteTrouble(in: number)
        }
    }
}
