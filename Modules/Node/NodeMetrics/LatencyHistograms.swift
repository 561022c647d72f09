/// A number of ``LatencyDistribution``s that any thread can add to, without a lock or an allocation.
///
/// Each histogram has several stripes, which are added up when it is read. Threads that use different stripes do not
/// compete for cache lines.
struct LatencyHistograms: Sendable {
    private let count: Int
    private let stripeCount: Int
    /// A row for each histogram of each stripe: the sum of the durations, and then the buckets.
    private let cells: AtomicCounters
    private let rowLength = LatencyDistribution.bounds.count + 2

    init(count: Int, stripes: Int) {
        self.count = count
        stripeCount = stripes
        cells = AtomicCounters(count: stripes * count * rowLength)
    }

    /// Adds a duration to a histogram. `thread` is any number that is not negative, and chooses the stripe.
    func record(nanoseconds: Int64, in histogram: Int = 0, thread: Int = 0) {
        let row = row(of: histogram, stripe: thread % stripeCount)
        cells.add(1, at: row + 1 + LatencyDistribution.bucket(of: nanoseconds))
        // At least 1, so that a sum of 0 stands for an empty row.
        cells.add(UInt64(max(nanoseconds, 1)), at: row)
    }

    /// Returns the durations of these histograms together.
    func distribution(of histograms: Range<Int>) -> LatencyDistribution {
        var total = LatencyDistribution()
        for histogram in histograms {
            for stripe in 0..<stripeCount {
                let row = row(of: histogram, stripe: stripe)
                let sum = cells[row]
                guard sum != 0 else { continue }
                total.nanoseconds &+= sum
                for bucket in total.buckets.indices {
                    total.buckets[bucket] &+= cells[row + 1 + bucket]
                }
            }
        }
        return total
    }

    /// The durations of all histograms together.
    var total: LatencyDistribution { distribution(of: 0..<count) }

    /// The durations of each histogram.
    var distributions: [LatencyDistribution] { (0..<count).map { distribution(of: $0..<($0 + 1)) } }

    private func row(of histogram: Int, stripe: Int) -> Int {
        (stripe * count + histogram) * rowLength
    }
}
