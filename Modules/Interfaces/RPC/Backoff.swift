import StateMachines

/// The delay before the next attempt. It doubles after each failure, up to a limit, and half of it is random, so that
/// nodes that lost the same peer do not all reconnect at once (Brooker, "Exponential Backoff and Jitter", 2015).
struct Backoff {
    private let base: Int64
    private let limit: Int64
    private var failures = 0

    init(base: Duration, limit: Duration) {
        self.base = max(1, base.nanoseconds)
        self.limit = max(self.base, limit.nanoseconds)
    }

    /// Counts one more failure and returns the delay: between half of `min(limit, base·2ⁿ)` and the whole of it.
    mutating func nextDelay(from generator: inout SeededGenerator) -> Duration {
        let doubled = base.multipliedReportingOverflow(by: 1 << Int64(min(failures, 32)))
        let whole = doubled.overflow ? limit : min(limit, doubled.partialValue)
        failures += 1
        let half = UInt64(whole / 2)
        return .nanoseconds(whole - Int64(generator.below(half + 1)))
    }

    /// Whether nothing has failed since the last reset.
    var isFresh: Bool { failures == 0 }

    /// Starts over, because the peer was reached.
    mutating func reset() {
        failures = 0
    }
}
