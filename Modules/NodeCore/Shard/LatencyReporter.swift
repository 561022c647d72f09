import ReplicaHandoff
import StateMachines

/// Collects the latencies of a shard's requests for the `TransferPacer`, and reports them at most once per window.
///
/// It needs no timer, because the request that ends a window causes the report.
struct LatencyReporter {
    /// The minimum number of requests in a report. If there are fewer per second, the node counts as idle.
    private static let minimumCount = 8

    private var latencies = RequestLatencies()
    private var reportsAt = Instant.zero
    private var discardsAt = Instant.zero

    /// Counts a request that was answered now.
    mutating func record(since began: Instant, at now: Instant, into effects: inout Effects<ShardEffect>) {
        if discardsAt <= now { beginWindow(at: now) }
        latencies.record(nanoseconds: began.nanoseconds(to: now))
        guard reportsAt <= now, latencies.count >= Self.minimumCount else { return }
        effects.emit(.paceTransfers(latencies))
        beginWindow(at: now)
    }

    private mutating func beginWindow(at now: Instant) {
        latencies = RequestLatencies()
        reportsAt = now.advanced(by: TransferPacer.window)
        discardsAt = now.advanced(by: TransferPacer.idleTime)
    }
}
