/// The delay before the next attempt. It doubles after each failure, up to a limit, and half of it is random, so that
/// nodes that failed together do not try again together (Brooker, "Exponential Backoff and Jitter", 2015).
package struct Backoff: Sendable {
    /// The number of consecutive failures.
    package private(set) var failures: UInt64 = 0

    package init() {}

    /// Counts one more failure and returns the delay: between half of `min(limit, base·2ⁿ)` and the whole of it.
    package mutating func fail(base: Duration, limit: Duration, using generator: inout SeededGenerator) -> Duration {
        let base = max(1, base.nanoseconds)
        let limit = max(base, limit.nanoseconds)
        let doublings = min(failures, 32)
        let whole = base > limit >> doublings ? limit : base << doublings
        failures += 1
        return .nanoseconds(whole / 2 + Int64(generator.below(UInt64(whole - whole / 2) + 1)))
    }

    /// Starts over after a success.
    package mutating func reset() {
        failures = 0
    }
}
