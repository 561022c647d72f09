import Causality
import StateMachines

/// For how long no tombstone can have been written that is reaped already.
///
/// A round of reaping advances the generation after it has found its tombstones, and needs all members. So in a cut,
/// an atomic write of a new key can be stamped before the cut, and hides no plain write of the other side.
struct QuietTime {
    /// What the clocks of two nodes may differ by, in milliseconds.
    private static let margin: Int64 = 2 * ClusterClock.tolerance

    /// The generation of the latest view, and when the shard has got the first view with it.
    private var last: (generation: ReapGeneration, since: Instant)?

    mutating func follow(_ view: ClusterView, at now: Instant) {
        if last?.generation != view.generation { last = (view.generation, now) }
    }

    func milliseconds(at now: Instant) -> UInt64 {
        UInt64(max((last?.since ?? now).nanoseconds(to: now) / 1_000_000 - Self.margin, 0))
    }
}
