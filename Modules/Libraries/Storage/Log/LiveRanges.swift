/// The parts of a sealed segment that have live records, so that compaction need not read the rest.
struct LiveRanges: Sendable {
    /// The number of bytes that cost as much to read and check as a further system call does.
    private static let callByteCount: Int = 4 << 10
    /// The garbage for each entry of the index, in bytes, from which a walk of the index pays.
    private static let garbagePerEntry: Int = 256

    private var rest: ArraySlice<Slot>

    /// Takes the slots of the live records, in the order of their offsets.
    init(_ slots: [Slot]) {
        rest = slots[...]
    }

    /// Returns whether to look for the live records of a segment in an index of this size. A segment with damage or
    /// with unindexed drops is read in full.
    static func suits(_ segment: SegmentState, entryCount: Int) -> Bool {
        segment.liveBytes > 0 && !segment.needsRescue && segment.unindexed.isEmpty
            && segment.end - segment.liveBytes >= garbagePerEntry * entryCount
    }

    /// The offset of the next record, or `nil` after the last.
    var next: Int? { rest.first?.offset }

    /// Removes and returns the ranges of the records that begin within `budget` bytes from the next one on. So a step
    /// copies as much as one that reads these bytes.
    mutating func take(budget: Int) -> [Range<Int>] {
        guard let start = next else { return [] }
        var ranges: [Range<Int>] = []
        while let slot = rest.first, slot.offset - start < max(budget, 1) {
            rest.removeFirst()
            let end = slot.offset + slot.byteCount
            if let last = ranges.last, slot.offset - last.upperBound <= Self.callByteCount {
                ranges[ranges.count - 1] = last.lowerBound..<end
            } else {
                ranges.append(slot.offset..<end)
            }
        }
        return ranges
    }
}
