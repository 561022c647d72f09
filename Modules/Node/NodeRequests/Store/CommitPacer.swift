import StateMachines

/// Keeps a store's commits apart while the processor is the bottleneck, so that more writes share each sync.
///
/// The sign of that is the *lag*: how long the report of a commit waits for its event loop. A write waits about as long
/// at each of its steps, so a pause of a few lags costs it little, and the processor time that it saves shortens the
/// lag. A node with idle loops never pauses, and neither does one whose commits take long anyway.
package struct CommitPacer: Sendable {
    /// The lag of an idle loop, which has to wake up. All times are in nanoseconds.
    private static let idleLag: Int64 = 100_000
    /// The most that one lag counts, so that a single stall does not begin the pauses.
    private static let lagLimit: Int64 = 2_000_000
    /// The time between the beginnings of two commits, as a multiple of the lag beyond ``idleLag``.
    private static let factor: Int64 = 8
    private static let longestInterval: Int64 = 5_000_000

    private var meanLag: Int64 = 0
    private var lastCount: Int = 0

    package init() {}

    /// Notes a commit (``StorePass/countIfQuick``) and the latest lag, and returns the earliest time for the next one.
    package mutating func nextCommit(afterOneOf count: Int, begunAt began: Instant, lag: Int64) -> Instant {
        meanLag += (min(lag, Self.lagLimit) - meanLag) / 16
        // A client that sends one write at a time has each commit to itself.
        let isShared: Bool = max(count, exchange(&lastCount, with: count)) > 1
        guard isShared, count > 0, meanLag > Self.idleLag else { return began }
        return began.advanced(byNanoseconds: min((meanLag - Self.idleLag) * Self.factor, Self.longestInterval))
    }
}
