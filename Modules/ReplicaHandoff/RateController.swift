import StateMachines

/// The rate of one kind of background work: the highest at which requests take at most a margin longer than usual.
///
/// A request is *late* for a percentile if it takes longer than the usual value of that percentile and the margin. If
/// more requests are late than the percentile allows, the rate falls, and otherwise it rises.
///
/// The median has the least noise, and the higher percentiles show stalls. Each has a rate of its own, and the lowest
/// applies. With a single rate that followed the worst of them in each window, noise alone would keep it at the floor.
struct RateController: Sendable {
    /// The highest rate in bytes per second, at which a full batch still causes a pause.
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
    var pauseEnd: Instant?

    init(minimum: Double, margin: Double) {
        (self.minimum, self.margin, rate) = (minimum, margin, minimum)
        rates = Self.percentiles.map { _ in minimum }
    }

    /// Returns whether this kind of work has caused a pause lately. A slow batch can take several windows.
    func isWorking(at now: Instant) -> Bool {
        pauseEnd.map { now < $0.advanced(by: TransferPacer.idleTime) } ?? false
    }

    /// Adjusts the rate if it has limited the work in a window, and lowers it if there is too little work to test it.
    mutating func endWindow(_ window: RequestLatencies, since began: Instant, usual: RequestLatencies, at now: Instant)
    {
        if let pauseEnd, began < pauseEnd {
            adjust(to: window, usual: usual)
        } else if !isWorking(at: now) {
            restart(at: rate / (1 + Self.gain))
        }
    }

    private mutating func adjust(to window: RequestLatencies, usual: RequestLatencies) {
        for (index, percent) in Self.percentiles.enumerated() {
            let late = window.share(above: max(usual.percentile(percent) * (1 + margin), Self.harmlessLatency))
            let lateness = late * 100 / Double(100 - percent)
            // One slow sync delays many requests, so a single window can at most halve the rate. And a percentile that
            // does not set the rate stays near it, so that it can take over soon.
            let divisor = min(1 + Self.gain * (lateness - 1), 2)
            rates[index] = min(max(min(rates[index], 2 * rate) / divisor, minimum), 2 * Self.maximum)
        }
        rate = min(rates.min() ?? minimum, Self.maximum)
    }

    /// Sets the rate, but not below the minimum.
    mutating func restart(at rate: Double) {
        self.rate = max(rate, minimum)
        for index in rates.indices { rates[index] = self.rate }
    }
}
