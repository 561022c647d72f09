import PlantedBugs
import StateMachines

/// The failures of some work since its last success.
struct FailureStreak {
    /// A failover or a restart takes far less.
    private static let patience: Duration = .seconds(60)
    /// A node that was paused has seen much time pass, but few failures.
    private static let leastCount: Int = 3

    private(set) var count: Int = 0
    /// The latest failure, once there have been enough of them for long enough.
    private(set) var lasting: GroupFailure?
    private var began: Instant = .zero

    /// Notes a failure, or with `nil` a success.
    mutating func note(_ failure: GroupFailure?, at now: Instant) {
        guard let failure, !PlantedBug.upkeepFailsSilently.isPlanted else { return self = FailureStreak() }
        if count == 0 { began = now }
        count += 1
        if count >= Self.leastCount, began.duration(to: now) >= Self.patience { lasting = failure }
    }
}
