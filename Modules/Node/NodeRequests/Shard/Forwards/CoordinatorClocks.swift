import Coordinator
import StateMachines

/// What a shard knows of the clocks of the nodes that coordinate writes for it, and which of them do not reply.
///
/// The outcome of a forwarded write has the coordinator's time. Shortly after one, the next write is sent at once.
/// Otherwise the coordinator is asked for its time first, which costs a round trip, but nothing is lost if there is no
/// reply: the write was not sent, so another node can coordinate it.
struct CoordinatorClocks {
    private struct Clock {
        var time: NodeTime
        /// When the time was received, on this node's clock. It was read earlier.
        var received: Instant
        /// The duration of the last exchange, or less if a later one was faster.
        var roundTrip: Int64
    }

    /// Its order influences no effect, because boot IDs are unique.
    private var clocks: [NodeID: Clock] = [:]
    /// The nodes that have not replied in time, with the time at which that was found. Few, so an array.
    private var silent: [(node: NodeID, since: Instant)] = []

    /// How long a silent node is avoided, in nanoseconds. Then one write tries it again.
    private static let avoidance: Int64 = 2_000_000_000
    /// The longest round trip that a late reply doubles, in nanoseconds. Any number of them can arrive in a row.
    private static let doublingLimit: Int64 = 60_000_000_000

    /// Whether any node may be silent.
    var hasSilent: Bool { !silent.isEmpty }

    /// Returns whether the node should be avoided because it does not reply.
    func isSilent(_ node: NodeID, at now: Instant) -> Bool {
        silent.contains { $0.node == node && $0.since.nanoseconds(to: now) < Self.avoidance }
    }

    /// Records a reply of a node.
    ///
    /// - Parameter sent: When the request was sent.
    mutating func record(_ time: NodeTime, of node: NodeID, sent: Instant, at now: Instant) {
        let elapsed = max(sent.nanoseconds(to: now), 0)
        clocks[node] = Clock(
            time: time, received: now, roundTrip: min(clocks[node]?.roundTrip ?? elapsed, elapsed))
        markResponsive(node)
    }

    /// Records a reply that has arrived after ``patience(with:within:)``: the next request gets more time.
    mutating func record(lateTime time: NodeTime, of node: NodeID, at now: Instant) {
        let roundTrip = min(clocks[node]?.roundTrip ?? 0, Self.doublingLimit)
        clocks[node] = Clock(time: time, received: now, roundTrip: max(2 * roundTrip, 50_000_000))
        markResponsive(node)
    }

    /// Records the reply of a node to a request whose write has ended since. `bootID` returns that of a member.
    mutating func record(_ time: NodeTime, bootID: (NodeID) -> UInt64?) {
        silent.removeAll { clocks[$0.node]?.time.bootID == time.bootID || bootID($0.node) == time.bootID }
    }

    /// Returns whether the node has replied since that instant.
    func hasReplied(_ node: NodeID, since instant: Instant) -> Bool {
        clocks[node].map { $0.received > instant } ?? false
    }

    /// Returns the nanoseconds since the node has reported its time, or 0 if it never has.
    func age(ofTimeOf node: NodeID, at now: Instant) -> Int64 { clocks[node]?.received.nanoseconds(to: now) ?? 0 }

    /// Returns how long to wait for the node's time: a few round trips, within the limits.
    func patience(with node: NodeID, within limits: ClosedRange<Int64>) -> Int64 {
        guard let clock = clocks[node] else { return limits.upperBound }
        return min(max(4 * clock.roundTrip, limits.lowerBound), limits.upperBound)
    }

    /// Returns a lease for a write that is sent to the node now, and the instant from which on the node cannot apply
    /// the write, on this node's clock; `nil` if the node has never reported its time.
    func lease(for node: NodeID, duration: Int64, before deadline: Instant) -> (lease: WriteLease?, end: Instant?) {
        guard duration > 0, let clock = clocks[node] else { return (nil, nil) }
        // Two clocks do not run equally fast. An eighth is far more than any difference between their rates.
        let duration = min(duration, clock.received.nanoseconds(to: deadline) / 9 * 8)
        return (
            WriteLease(start: clock.time, duration: duration),
            clock.received.advanced(byNanoseconds: duration + duration / 8)
        )
    }

    mutating func markSilent(_ node: NodeID, at now: Instant) {
        silent.removeAll { $0.node == node }
        silent.append((node, now))
    }

    mutating func markResponsive(_ node: NodeID) {
        if !silent.isEmpty { silent.removeAll { $0.node == node } }
    }

    /// Forgets the clock of the process with this boot ID, and returns its node.
    mutating func forget(bootID: UInt64) -> NodeID? {
        guard let node = clocks.first(where: { $0.value.time.bootID == bootID })?.key else { return nil }
        clocks[node] = nil
        return node
    }

    /// Forgets nodes that have left the cluster.
    mutating func keep(_ isMember: (NodeID) -> Bool) {
        clocks = clocks.filter { isMember($0.key) }
        silent.removeAll { !isMember($0.node) }
    }
}
