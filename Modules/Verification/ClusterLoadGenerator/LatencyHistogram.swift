import Histogram

/// A histogram of latencies in nanoseconds, to three digits. Latencies above ten minutes count as ten minutes.
package struct LatencyHistogram: Sendable {
    /// The underlying HdrHistogram (Gil Tene).
    package private(set) var values = Histogram<UInt64>(
        lowestDiscernibleValue: 64, highestTrackableValue: Self.limit, numberOfSignificantValueDigits: .three)
    private static let limit: UInt64 = 600_000_000_000

    /// Creates an empty histogram.
    package init() {}

    /// Records one latency; a negative one counts as 0.
    package mutating func record(nanoseconds: Int64) {
        values.record(min(UInt64(max(nanoseconds, 0)), Self.limit))
    }

    /// Adds the counts of another histogram.
    package mutating func add(_ other: LatencyHistogram) {
        values.add(other.values)
    }

    /// The number of recorded latencies.
    package var count: Int { Int(clamping: values.totalCount) }

    /// The usual percentiles, the maximum and the mean; `nil` if the histogram is empty.
    package var summary: LatencySummary? {
        guard count > 0 else { return nil }
        return LatencySummary(
            p50: percentile(50), p90: percentile(90), p99: percentile(99), p999: percentile(99.9),
            max: microseconds(values.maxRecorded), mean: values.mean / 1000)
    }

    /// Returns the latency that `percent` percent of all do not exceed, in microseconds.
    package func percentile(_ percent: Double) -> Double {
        microseconds(values.valueAtPercentile(percent))
    }

    /// The distribution in the format of HdrHistogram's plotter, in milliseconds.
    package var percentileDistribution: String {
        var text = ""
        values.outputPercentileDistribution(to: &text, outputValueUnitScalingRatio: 1_000_000)
        return text
    }

    private func microseconds(_ nanoseconds: UInt64) -> Double { Double(nanoseconds) / 1000 }
}

/// A summary of latencies, in microseconds.
package struct LatencySummary: Codable, Hashable, Sendable {
    /// The median.
    package let p50: Double
    /// The 90th percentile.
    package let p90: Double
    /// The 99th percentile.
    package let p99: Double
    /// The 99.9th percentile.
    package let p999: Double
    /// The maximum.
    package let max: Double
    /// The mean.
    package let mean: Double
}
