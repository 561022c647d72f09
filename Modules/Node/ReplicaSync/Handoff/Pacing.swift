import StateMachines

/// The delays after failures, which double each time up to a limit.
package struct BackoffConfiguration: Sendable {
    /// The delay after the first failure.
    package var base: Duration
    /// The maximum delay.
    package var limit: Duration

    /// Creates a configuration.
    package init(base: Duration = .milliseconds(200), limit: Duration = .seconds(30)) {
        self.base = base
        self.limit = limit
    }
}

extension Backoff {
    /// Counts a failure, and returns the time of the next attempt.
    mutating func fail(
        at now: Instant, _ configuration: BackoffConfiguration, using generator: inout SeededGenerator
    ) -> Instant {
        now.advanced(by: fail(base: configuration.base, limit: configuration.limit, using: &generator))
    }
}

/// Limits a rate in bytes per second: each batch delays the next one by the time that it takes at this rate.
package struct Throttle: Sendable {
    let bytesPerSecond: UInt64?
    package private(set) var readyAt = Instant.zero

    package init(bytesPerSecond: UInt64?) {
        self.bytesPerSecond = bytesPerSecond.map { max(1, $0) }
    }

    package mutating func charge(_ byteCount: Int, at now: Instant) {
        guard let bytesPerSecond else { return }
        let (high, low) = UInt64(clamping: byteCount).multipliedFullWidth(by: 1_000_000_000)
        let cost = high < bytesPerSecond ? bytesPerSecond.dividingFullWidth((high, low)).quotient : .max
        readyAt = max(readyAt, now).advanced(byNanoseconds: Int64(clamping: cost))
    }
}

/// Measures the rate of a transfer in bytes per second: over about the last ten seconds while it runs, and over all of
/// it afterwards. A transfer ends with comparisons that move few bytes, so only its average predicts the next one.
struct RateMeter: Sendable {
    private static let timeConstant = 10.0

    private(set) var bytesPerSecond = 0.0
    private var recent = (bytes: 0.0, seconds: 0.0)
    private var total = (bytes: 0.0, seconds: 0.0)
    private var last: Instant?

    var isRunning: Bool { last != nil }

    /// Begins a transfer, unless one is running.
    mutating func begin(at now: Instant) {
        last = last ?? now
    }

    /// Ends the transfer, and keeps its average rate.
    mutating func end(at now: Instant) {
        count(0, at: now)
        if total.bytes > 0, total.seconds > 0 { bytesPerSecond = total.bytes / total.seconds }
        (recent, total, last) = ((0, 0), (0, 0), nil)
    }

    mutating func count(_ byteCount: Int, at now: Instant) {
        guard let last else { return }
        self.last = now
        // A long wait for a holder that is down says nothing about the rate.
        let elapsed = min(Double(last.nanoseconds(to: now)) / 1e9, Self.timeConstant)
        let decay = Self.timeConstant / (Self.timeConstant + elapsed)
        recent = (recent.bytes * decay + Double(byteCount), recent.seconds * decay + elapsed)
        total = (total.bytes + Double(byteCount), total.seconds + elapsed)
        if total.bytes > 0, total.seconds >= 0.05 { bytesPerSecond = recent.bytes / recent.seconds }
    }
}
