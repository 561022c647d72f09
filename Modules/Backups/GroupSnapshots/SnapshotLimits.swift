/// The sizes and times of taking and reading a snapshot.
package struct SnapshotLimits: Sendable {
    package var attempts: Int = 8
    /// The first attempts, which hold only the groups that have changed, and only for `briefHold`.
    package var gentleAttempts: Int = 2
    package var briefHold: Duration = .milliseconds(150)
    package var longestHold: Duration = .seconds(2)
    /// The failed requests after which a group counts as unreadable.
    package var groupFailures: Int = 2
    /// The pause after the first attempt. It doubles with each further one.
    package var firstPause: Duration = .milliseconds(100)
    package var longestPause: Duration = .seconds(4)
    /// The weight of the rows at which a read ends, because clients wait while it runs.
    package var batchBytes: Int = 256 << 10
    /// The shards whose changes are read at a time. The reads of a slice share the weight of as many batches.
    package var shardsInFlight: Int = 8

    package init() {}
}
