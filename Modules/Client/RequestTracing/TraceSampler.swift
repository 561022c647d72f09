import Synchronization

/// Chooses a fraction of the requests, and limits the number of traces in each second. All threads of a node share it.
final class TraceSampler: Sendable {
    let fraction: Double
    private let limit: Int
    private let phase = Atomic<UInt32>(0)
    /// The end of the current second, and the traces that have begun in it.
    private let window = Mutex<(end: ContinuousClock.Instant?, count: Int)>((nil, 0))

    init(fraction: Double, limit: Int) {
        self.fraction = fraction
        self.limit = limit
    }

    /// Returns whether the next request is in the sample.
    ///
    /// Steps of the golden ratio cost less than random numbers. Unlike a count of every n-th request, they do not fall
    /// into step with a client that repeats a sequence of requests.
    func drawsNext() -> Bool {
        guard fraction > 0 else { return false }
        return Double(phase.wrappingAdd(0x9e37_79b9, ordering: .relaxed).newValue) < fraction * 0x1p32
    }

    /// Counts a trace, and returns whether it is within the limit.
    func admits(at now: ContinuousClock.Instant) -> Bool {
        window.withLock { window in
            if window.end.map({ $0 <= now }) ?? true {
                window = (now + .seconds(1), 0)
            }
            window.count += 1
            return window.count <= limit
        }
    }
}
