public import Causality
public import StateMachines

/// What one node reports about reaping.
public struct ReapSummary: Hashable, Sendable {
    /// The generation of the node's store.
    public var generation = ReapGeneration.first
    /// Whether an operator has paused the node's rounds.
    public var isPaused = false
    /// See ``Reaper/isPending``.
    public var isPending = false
    /// See ``GenerationKeeper/isRevalidating``.
    public var isRevalidating = false
    /// The number of keys that the node's rounds have removed since it started.
    public var reapedKeys = 0
    /// The number of keys in the node's quarantine.
    public var quarantinedKeys = 0
    /// The members that the node's tombstones wait for, at most ``blockerLimit``.
    public var blockers: [NodeID] = []
    /// The maximum number of members that are named.
    public static let blockerLimit = 64

    /// Creates the summary of a node that has done nothing yet.
    public init() {}

    /// Creates the summary of a node's state machines.
    public init(_ reaper: Reaper, _ keeper: GenerationKeeper, quarantinedKeys: Int) {
        generation = keeper.stored
        isPaused = reaper.isPaused
        isPending = reaper.isPending
        isRevalidating = keeper.isRevalidating
        reapedKeys = reaper.reapedCount
        self.quarantinedKeys = quarantinedKeys
        blockers = Array(reaper.blockers.prefix(Self.blockerLimit))
    }
}
