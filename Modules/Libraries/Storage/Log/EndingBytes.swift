/// How many bytes of a segment's values expire when, and so are garbage from then on, although nothing has replaced
/// them.
///
/// A value that is replaced before it expires stays counted. This error is limited to what else expires in the segment,
/// and a segment that is compacted in vain gets exact numbers in its new place. A value costs a binary search among at
/// most ``stepLimit`` steps, and each step takes 16 bytes.
struct EndingBytes: Equatable, Sendable {
    /// The bytes that expire after the previous step and up to this time, in seconds since 1970.
    struct Step: Equatable, Sendable {
        var end: UInt32
        var byteCount: Int
    }

    /// The maximum number of steps. If there is one more, the two closest are joined, and expire with the later one.
    static let stepLimit = 32
    /// About the size of a shrunken value. Smaller values are not worth a copy.
    static let remainder = 64

    /// Sorted by their times, which differ.
    private(set) var steps: [Step] = []

    init() {}

    /// Creates the value from the steps in a checkpoint, or returns `nil` if they are invalid.
    init?(_ steps: [Step]) {
        guard steps.count <= Self.stepLimit, zip(steps, steps.dropFirst()).allSatisfy({ $0.end < $1.end }),
            steps.allSatisfy({ (1...WriteBatch.byteLimit * 2).contains($0.byteCount) })
        else { return nil }
        self.steps = steps
    }

    /// Returns how many bytes have expired by this time.
    func byteCount(endedBy time: UInt32) -> Int {
        var sum = 0
        for step in steps {
            guard step.end <= time else { break }
            sum += step.byteCount
        }
        return sum
    }

    /// Adds a value of this size.
    mutating func add(_ valueByteCount: Int, endingAt end: UInt32) {
        // Even a small value gets a step, so that the last step tells when all values have expired.
        let byteCount = max(valueByteCount - Self.remainder, 1)
        var low = 0
        var high = steps.count
        while low < high {
            let middle = (low + high) / 2
            if steps[middle].end < end { low = middle + 1 } else { high = middle }
        }
        if low < steps.count, steps[low].end == end {
            steps[low].byteCount += byteCount
            return
        }
        steps.insert(Step(end: end, byteCount: byteCount), at: low)
        if steps.count > Self.stepLimit { joinClosest() }
    }

    /// Joins two neighbouring steps, so that the fewest bytes wait for the shortest time.
    private mutating func joinClosest() {
        var best = (index: 0, cost: Int.max)
        for index in steps.indices.dropLast() {
            let cost = steps[index].byteCount.multipliedReportingOverflow(
                by: Int(steps[index + 1].end - steps[index].end))
            let least = cost.overflow ? .max : cost.partialValue
            if least < best.cost { best = (index, least) }
        }
        steps[best.index + 1].byteCount += steps[best.index].byteCount
        steps.remove(at: best.index)
    }
}
