/// The pace of reaping. No deleted value comes back, whatever these times are.
package struct ReapConfiguration: Sendable {
    /// The default ``period``.
    package static let standardPeriod = Duration.seconds(20)

    /// The time from the end of a node's round until it looks for tombstones again; `nil` to reap only on command.
    /// It is at least two seconds for each million keys that the node has looked at.
    package var period: Duration?
    /// The least time between two generations. A copy that is under way for longer may be rejected, and sent again.
    package var generationTime: Duration
    /// The least time between finding a tombstone and dropping it. An atomic write of a key that seems new is stamped
    /// 5 s before the present, and the tombstone at an owner that has missed the drop must not hide it. The other 2 s
    /// are for the clocks of two nodes.
    package var leastAge = Duration.seconds(7)
    /// The time after which a step fails if a member or the store does not answer.
    package var requestTimeout = Duration.seconds(10)
    /// The delay until a failed step of a revalidation is tried again.
    package var retryDelay = Duration.milliseconds(500)
    /// The approximate maximum number of keys in a round. Each takes 16 bytes of the leader's memory.
    package var roundLimit = 1 << 20
    /// The number of keys to list or to ask about at a time: 1 to `HandoffLimits.offerEntries`.
    package var scanLimit = HandoffLimits.offerEntries
    /// The number of keys to remove or replace at a time, at least 1. The writes of clients wait meanwhile.
    package var batchLimit = 256

    /// Creates a configuration whose generations last three seconds, or a period if that is shorter.
    package init(period: Duration = Self.standardPeriod) {
        self.period = period
        generationTime = min(period, .seconds(3))
    }
}
