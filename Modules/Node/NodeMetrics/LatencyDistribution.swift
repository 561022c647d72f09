/// Durations in fixed buckets, from 10 µs to 10 s.
///
/// Each power of ten has ten buckets, so that a quantile is off by at most 30 %, and usually by a few. Only three of
/// their bounds are exported, because each one costs a series in the database of a monitoring system.
struct LatencyDistribution: Equatable, Sendable {
    /// The inclusive upper bounds of the buckets, in nanoseconds. One more bucket has all longer durations.
    static let bounds: [Int64] = bounds(atPercentsOfPowers: [100, 125, 160, 200, 250, 320, 400, 500, 650, 800])
    /// The bounds that are exported.
    static let exportedBounds = bounds(atPercentsOfPowers: [100, 250, 500]).filter { $0 >= 50_000 }

    /// The number of durations in each bucket.
    var buckets = [UInt64](repeating: 0, count: bounds.count + 1)
    /// The sum of the durations.
    var nanoseconds: UInt64 = 0

    private static func bounds(atPercentsOfPowers percents: [Int64]) -> [Int64] {
        let powers: [Int64] = [10_000, 100_000, 1_000_000, 10_000_000, 100_000_000, 1_000_000_000]
        return powers.flatMap { power in percents.map { power / 100 * $0 } } + [10_000_000_000]
    }

    /// Returns the index of the bucket for a duration. O(1).
    static func bucket(of nanoseconds: Int64) -> Int {
        let duration = min(max(nanoseconds, 8), (1 << 34) - 1)
        let shift = 60 - duration.leadingZeroBitCount
        let range = ranges[shift * 8 + Int(duration &>> shift) - 8]
        return range.bucket + (duration > range.bound ? 1 : 0)
    }

    /// For each eighth of a power of two from 8 ns to 17 s, the bucket of its first duration, and that bucket's bound.
    /// These ranges are narrower than the buckets, so the rest of a range is in the same bucket or in the next.
    private static let ranges: [(bucket: Int, bound: Int64)] = (0...30).flatMap { shift in
        (Int64(8)..<16).map { eighths in
            bounds.firstIndex { $0 >= eighths << shift }.map { ($0, bounds[$0]) } ?? (bounds.count, .max)
        }
    }

    mutating func add(_ duration: Int64) {
        buckets[Self.bucket(of: duration)] &+= 1
        nanoseconds &+= UInt64(clamping: duration)
    }

    /// Returns these durations together with others.
    func adding(_ other: LatencyDistribution) -> LatencyDistribution {
        LatencyDistribution(
            buckets: zip(buckets, other.buckets).map { $0 &+ $1 }, nanoseconds: nanoseconds &+ other.nanoseconds)
    }

    /// The number of durations.
    var count: UInt64 { buckets.reduce(0, &+) }

    /// Returns the number of durations up to one of the ``bounds``.
    func count(upTo bound: Int64) -> UInt64 {
        buckets[...Self.bucket(of: bound)].reduce(0, &+)
    }

    /// Returns the duration in nanoseconds that this share of all durations does not exceed, or `nil` if there are
    /// none. Assumes that they are spread evenly within a bucket, and returns at most the last bound.
    func quantile(_ share: Double) -> Int64? {
        let total = count
        guard total > 0 else { return nil }
        var rank = share * Double(total)
        var lower: Int64 = 0
        for (upper, count) in zip(Self.bounds, buckets) {
            if count > 0, rank <= Double(count) { return lower + Int64(Double(upper - lower) * rank / Double(count)) }
            rank -= Double(count)
            lower = upper
        }
        return lower
    }

    /// Returns the durations that were added since an earlier state of this distribution.
    func since(_ earlier: LatencyDistribution) -> LatencyDistribution {
        LatencyDistribution(
            buckets: zip(buckets, earlier.buckets).map { $0 &- $1 }, nanoseconds: nanoseconds &- earlier.nanoseconds)
    }
}
