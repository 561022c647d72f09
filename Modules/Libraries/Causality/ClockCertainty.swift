import StateMachines

/// Decides which time is certain enough for changes that cannot be undone.
///
/// If a read uses a wrong time, later reads are right once the clock is corrected. But the bytes of an expired value
/// that were removed do not come back. So no time is certain before a majority of the clocks have been compared, and a
/// jump forward only counts after ``patience``. This gives an operator time to notice a wrong clock if there is no
/// other to compare it with, as on a single node.
struct ClockCertainty: Sendable {
    /// How long a jump forward has to last before it counts.
    static let patience: Duration = .seconds(3600)

    /// The certain time's difference from the monotonic clock, in milliseconds; `nil` if no time is certain.
    var distance: Int64? { isCompared ? accepted : nil }

    private var accepted: Int64?
    private var isCompared = false
    private var jumped: Instant?

    /// Updates the certain time with the common time's difference from the monotonic clock. This is `nil` if fewer than
    /// a majority of the clocks have been compared.
    mutating func follow(_ distance: Int64?, at now: Instant) {
        isCompared = distance != nil
        guard let distance else { return }
        if let accepted, distance > accepted + ClusterClock.tolerance {
            let since = jumped ?? now
            jumped = since
            guard since.advanced(by: Self.patience) <= now else { return }
        }
        accepted = distance
        jumped = nil
    }
}
