import StateMachines

/// Tells the ``DutyCycle`` that a shard has requests, once in every half second with at least four.
///
/// It needs no timer, because a request causes the report.
struct BusyReporter {
    private static let window = DutyCycle.idleTime / 2
    private static let minimumCount = 4

    private var count = 0
    private var windowEndsAt = Instant.zero

    /// Counts a request that was answered now.
    mutating func countRequest(at now: Instant, into effects: inout Effects<RequestEffect>) {
        if windowEndsAt <= now { (count, windowEndsAt) = (0, now.advanced(by: Self.window)) }
        count += 1
        if count == Self.minimumCount { effects.emit(.paceTransfers) }
    }
}
