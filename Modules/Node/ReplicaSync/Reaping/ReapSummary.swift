import Causality
import StateMachines

/// What one node reports about reaping.
package struct ReapSummary: Hashable, Sendable {
    /// The generation of the node's store.
    package var generation = ReapGeneration.first
    /// Whether an operator has paused the node's rounds.
    package var isPaused = false
    /// See ``Reaper/isPending``.
    package var isPending = false
    /// See ``GenerationKeeper/isRevalidating``.
    package var isRevalidating = false
    /// The number of keys that the node's rounds have removed since it started.
    package var reapedKeys = 0
    /// The number of keys in the node's quarantine.
    package var quarantinedKeys = 0
    /// The members that the node's tombstones wait for, at most ``blockerLimit``.
    package var blockers: [NodeID] = []
    /// The maximum number of members that are named.
    package static let blockerLimit = 64

    /// Creates the summary of a node that has done nothing yet.
    package init() {}

    /// Creates the summary of a node's state machines.
    package init(_ reaper: Reaper, _ keeper: GenerationKeeper, quarantinedKeys: Int) {
        generation = keeper.stored
        isPaused = reaper.isPaused
        isPending = reaper.isPending
        isRevalidating = keeper.isRevalidating
        reapedKeys = reaper.reapedCount
        self.quarantinedKeys = quarantinedKeys
        blockers = Array(reaper.blockers.prefix(Self.blockerLimit))
    }
}
