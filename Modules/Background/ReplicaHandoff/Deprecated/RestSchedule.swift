import StateMachines

/// The times at which all members rest from background work, so that each can measure its latency without any.
///
/// The rests follow the cluster's common time, so they need no messages. If the members do not agree on that time, each
/// still measures what its own work costs.
struct RestSchedule: Sendable {
    /// The time from one rest to the next, in nanoseconds. With whole seconds, periodic tasks of the nodes or their
    /// clients would always fall into the same phase.
    static let period: Int64 = 1_900_000_000
    /// The length of a rest, in nanoseconds. It is at the end of the period.
    static let length: Int64 = 500_000_000
    /// The first part of a rest, in which batches that are under way are finished, in nanoseconds.
    static let settlingTime: Int64 = 100_000_000

    /// The start of some period on this node's clock.
    private var origin = Instant.zero

    /// Aligns the periods with the common time, in milliseconds since 1970.
    mutating func align(with clusterTime: UInt64, at now: Instant) {
        origin = now.advanced(byNanoseconds: -Int64(clusterTime % UInt64(Self.period / 1_000_000)) * 1_000_000)
    }

    /// Returns the first instant from this one on that is not in a rest.
    func workingTime(from instant: Instant) -> Instant {
        let left = timeLeftInPeriod(at: instant)
        return left <= Self.length ? instant.advanced(byNanoseconds: left) : instant
    }

    /// Returns whether the time from `start` to `end` lies within one rest, after its ``settlingTime``.
    func isQuiet(from start: Instant, to end: Instant) -> Bool {
        let left = timeLeftInPeriod(at: start)
        return left <= Self.length - Self.settlingTime && start.nanoseconds(to: end) <= left
    }

    private func timeLeftInPeriod(at instant: Instant) -> Int64 {
        let elapsed = origin.nanoseconds(to: instant) % Self.period
        return elapsed < 0 ? -elapsed : Self.period - elapsed
    }
}
