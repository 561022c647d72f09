import ReplicaHandoff
import StateMachines

/// Collects the latencies of a shard's requests for the `TransferPacer`, and reports those of each window together.
///
/// It needs no timer, because the first request after a window causes the report.
struct LatencyReporter {
    /// The number of requests in a second below which the shard counts as idle, and reports nothing.
    private static let minimumCount = 8

    private var latencies = RequestLatencies()
    private var windowEndsAt = Instant.zero
    /// The number of requests in the current second, and the end of that second.
    private var recent = (count: 0, endsAt: Instant.zero)
    private var busyUntil = Instant.zero

    /// Counts a request that was answered now.
    mutating func record(since began: Instant, at now: Instant, into effects: inout Effects<ShardEffect>) {
        if windowEndsAt <= now { endWindow(at: now, into: &effects) }
        latencies.record(from: began, to: now)
    }

    private mutating func endWindow(at now: Instant, into effects: inout Effects<ShardEffect>) {
        recent.count += latencies.count
        if recent.count >= Self.minimumCount { busyUntil = recent.endsAt.advanced(by: TransferPacer.idleTime) }
        if recent.endsAt <= now { recent = (0, now.advanced(by: TransferPacer.idleTime)) }
        if now < busyUntil { effects.emit(.paceTransfers(latencies)) }
        latencies = RequestLatencies()
        windowEndsAt = now.advanced(by: TransferPacer.window)
    }
}
