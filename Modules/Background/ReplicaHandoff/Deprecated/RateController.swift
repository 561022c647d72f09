import StateMachines

/// The rate of one kind of background work: the highest at which requests take at most a margin longer than usual.
///
/// A request is *late* for a percentile if it takes longer than the usual value of that percentile and the margin. If
/// more requests are late than the percentile allows, the rate falls, and otherwise it rises.
///
/// The median has the least noise, and the higher percentiles show stalls. Each has a rate of its own, and the lowest
/// applies. With a single rate that followed the worst of them in each window, noise alone would keep it at the floor.
@available(*, deprecated)
struct RateController: Sendable {
    /// The highest rate in bytes per second. At this rate, full batches cause pauses of about a millisecond.
    private static let maximum = Double(200 << 20)
    private static let percentiles = [50, 90, 99]
    /// The latency in nanoseconds that is never late. On a nearly idle node, any work would exceed the margin.
    private static let harmlessLatency = 2e6
    /// The relative change of a rate for each multiple of the allowed number of late requests.
    private static let gain = 0.05

    /// The lowest rate, in bytes per second.
    let minimum: Double
    /// By how much requests may become slower, as a share of their usual latency.
    private let margin: Double
    /// The rate that each of the ``percentiles`` allows.
    private var rates: [Double]
    /// The rate in bytes per second.
    private(set) var rate: Double
    /// The end of the last pause that this kind of work has caused.
    private var pauseEnd: Instant?
    /// The nanoseconds of these pauses that no window has accounted for yet.
    private var pausedTime: Int64 = 0
    /// The end of the last window in which there was enough work to test the rate.
    private var testedAt = Instant.zero

    init(minimum: Double, margin: Double) {
        (self.minimum, self.margin, rate) = (minimum, margin, minimum)
        rates = Self.percentiles.map { _ in minimum }
    }

    /// Returns whether this kind of work has caused a pause lately. A slow batch can take several windows.
    func isWorking(at now: Instant) -> Bool {
        pauseEnd.map { now < $0.advanced(by: TransferPacer.idleTime) } ?? false
    }

    /// Notes that this kind of work has added `nanoseconds` to a pause.
    mutating func paused(for nanoseconds: Int64, until end: Instant) {
        pauseEnd = end
        pausedTime = min(pausedTime + nanoseconds, TransferPacer.idleTime.nanoseconds)
    }

    /// Adjusts the rate to the latencies since `began`. It rises only if its pauses have filled a quarter of that time,
    /// because a trickle of work says nothing about more.
    mutating func endWindow(
        _ window: RequestLatencies, since began: Instant, usual: RequestLatencies, at now: Instant
    ) {
        let elapsed = began.nanoseconds(to: now)
        let isTested = pausedTime >= elapsed / 4
        pausedTime -= min(pausedTime, elapsed)
        if isTested { testedAt = now }
        if let pauseEnd, began < pauseEnd { adjust(to: window, usual: usual, mayRise: isTested) }
        if testedAt.advanced(by: TransferPacer.idleTime * 2) <= now { restart(at: rate / (1 + Self.gain)) }
    }

    private mutating func adjust(to window: RequestLatencies, usual: RequestLatencies, mayRise: Bool) {
        for (index, percent) in Self.percentiles.enumerated() {
            let late = window.share(above: max(usual.percentile(percent) * (1 + margin), Self.harmlessLatency))
            let lateness = late * 100 / Double(100 - percent)
            // One slow sync delays many requests, so a single window can at most halve the rate. And a percentile that
            // does not set the rate stays near it, so that it can take over soon.
            let divisor = min(1 + Self.gain * (lateness - 1), 2)
            rates[index] = min(max(min(rates[index], 2 * rate) / divisor, minimum), 2 * Self.maximum)
        }
        rate = min(rates.min() ?? minimum, mayRise ? Self.maximum : rate)
    }

    /// Sets the rate, but not below the minimum.
    mutating func restart(at rate: Double) {
        self.rate = max(rate, minimum)
        for index in rates.indices { rates[index] = self.rate }
    }
}
