/// The time that a read waits for the holders that it asked, before it asks the others too: an estimate of the 95th
/// percentile of the time in which one holder answers.
///
/// The estimate uses only whether each holder answered within the delay. An answer in time shortens the delay by 1/512,
/// a late one extends it by 19/512, so it settles where one answer in twenty is late (stochastic approximation: Robbins
/// and Monro, 1951). Relative steps work equally well for microseconds and for seconds. If latencies change tenfold,
/// the delay follows within about 65 late answers, or 1,200 answers in time.
///
/// Only the holders that were asked first count, and a holder that is late counts as late even if a hedge completes the
/// read soon. An estimate from the latencies of whole reads would be distorted by its own hedges. This bounds the share
/// of hedged reads, to about one in ten if a read needs two answers, so hedging adds little load to a cluster that has
/// become slow.
package struct HedgeDelay: Sendable {
    private static let unit: Int64 = 512
    private static let growth: Int64 = 19
    /// The first estimate, in nanoseconds.
    private static let initial: Int64 = 10_000_000

    private let bounds: ClosedRange<Int64>
    /// The current delay, in nanoseconds.
    package private(set) var delay: Int64

    /// Creates a delay within these bounds, in nanoseconds. The minimum is 512, because the steps of less would be 0.
    package init(within bounds: ClosedRange<Int64>) {
        let least = max(bounds.lowerBound, Self.unit)
        self.bounds = least...max(least, min(bounds.upperBound, .max / 64))
        delay = min(max(Self.initial, self.bounds.lowerBound), self.bounds.upperBound)
    }

    /// Updates the estimate with one read: the number of its holders that answered within the delay, and of those that
    /// did not.
    package mutating func record(inTime: Int, late: Int) {
        for _ in 0..<inTime {
            delay = max(delay - delay / Self.unit, bounds.lowerBound)
        }
        for _ in 0..<late {
            delay = min(delay + delay / Self.unit * Self.growth, bounds.upperBound)
        }
    }
}
