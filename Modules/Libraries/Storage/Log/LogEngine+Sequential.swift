import PlantedBugs
import StateMachines
import Synchronization

// A position in the log has the number of its segment in the upper half, and the offset in the lower.
extension LogEngine {
    /// Divides the log (``StorageEngine/logRanges(count:)``) at the ends of segments. O(segments).
    public func logRanges(count: Int) -> [Range<UInt64>] {
        catalog.withLock { catalog in
            let total = catalog.segments.reduce(0) { $0 + $1.end }
            var ranges: [Range<UInt64>] = []
            var covered = 0
            for segment in catalog.segments where ranges.count < count {
                covered += segment.end
                guard covered * count >= total * (ranges.count + 1) else { continue }
                ranges.append((ranges.last?.upperBound ?? 0)..<Self.position(segment.number, segment.end))
            }
            return ranges
        }
    }

    /// Reads the start of a range with one system call (``StorageEngine/readLog(_:byteLimit:recordLimit:where:)``).
    public func readLog(
        _ range: Range<UInt64>, byteLimit: Int, recordLimit: Int, where isWanted: (_ token: UInt64) -> Bool
    ) throws(StorageFailure) -> (records: [Record], rest: Range<UInt64>) {
        guard let (segment, offsets) = try firstSegment(in: range) else {
            return ([], range.upperBound..<range.upperBound)
        }
        let count = min(max(byteLimit, Self.leastRead), offsets.count)
        let image = SegmentImage(
            nonce: segment.nonce, start: offsets.lowerBound, bytes: try segment.file.read(count, at: offsets.lowerBound)
        )
        var records: [Record] = []
        let stop = image.walk { head, offset in
            if head.kind == .put, head.space == .objects, isWanted(head.token),
                let record = image.record(head, at: offset)
            {
                records.append(record)
            }
            return records.count < recordLimit && offset + head.recordByteCount - image.start < byteLimit
        }
        // Without progress, the segment is damaged here, and the start of the next record is unknown.
        let next = Self.position(
            segment.number, stop > image.start ? min(stop, offsets.upperBound) : offsets.upperBound)
        if !PlantedBug.bulkCopyHasReplacedRecords.isPlanted {
            catalog.withLock { catalog in
                var liveCount = 0
                for index in records.indices {
                    catalog.prefetch(at: index, of: records.count) { records[$0].token }
                    guard catalog.slot(of: records[index].token, sequence: records[index].sequence, in: .objects) != nil
                    else { continue }
                    records.swapAt(liveCount, index)
                    liveCount += 1
                }
                records.removeLast(records.count - liveCount)
            }
        }
        return (records, next..<range.upperBound)
    }

    /// The least number of bytes to read, so that they include a head and a key of the usual size.
    private static let leastRead = 4 << 10

    private static func position(_ segment: UInt32, _ offset: Int) -> UInt64 {
        UInt64(segment) << 32 | UInt64(offset)
    }

    /// Returns the first segment that has batches in a range, and their offsets.
    private func firstSegment(in range: Range<UInt64>) throws(StorageFailure) -> (SegmentState, Range<Int>)? {
        try catalog.withLock { (catalog: inout sending Catalog) throws(StorageFailure) in
            guard !catalog.isClosed else { throw .closed }
            for segment in catalog.segments[catalog.lowerBound(of: UInt32(range.lowerBound >> 32))...] {
                let start = max(range.lowerBound, Self.position(segment.number, SegmentHeader.byteCount))
                let end = min(range.upperBound, Self.position(segment.number, segment.end))
                if start < end { return (segment, Int(start & 0xffff_ffff)..<Int(end & 0xffff_ffff)) }
                if start >= range.upperBound { break }
            }
            return nil
        }
    }
}
