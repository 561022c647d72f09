import Ring
import StateMachines

/// What one node's comparisons and its scrub have found.
package struct RepairSummary: Hashable, Sendable {
    /// Whether an operator has paused the repairs.
    package var isPaused = false
    /// The number of comparisons with reachable peers that an operator has asked for, and that are not complete.
    package var pendingComparisons = 0
    /// The time in milliseconds within which the node has compared with all peers that share partitions with it, or
    /// `nil` if it has not, if it cannot compare with one of them now, or if it is still receiving partitions.
    package var ageMilliseconds: Int?
    /// The number of keys that the node's comparisons have repaired since it started, here or at a peer.
    package var repairedKeys = 0
    /// The number of keys that still differed after the last comparisons, for the partitions that had any.
    package var divergentKeys: [PartitionID: Int] = [:]
    /// The lowest tokens of these keys in ascending order, at most ``tokenLimit``.
    package var divergentTokens: [UInt64] = []
    /// The maximum number of tokens that are named.
    package static let tokenLimit = 100
    /// How much of its current pass the scrub has done, from 0 to 99.
    package var scrubPercent = 0
    /// The number of passes that the scrub has completed since the node started.
    package var scrubPasses = 0

    /// Creates the summary of a node that has done nothing yet.
    package init() {}

    /// Creates the summary of a node's state machines. O(members × partitions + divergent keys).
    package init(_ repair: ReplicaRepair, _ scrub: Scrub, at now: Instant) {
        isPaused = repair.isPaused
        repairedKeys = repair.repairedCount
        scrubPercent = scrub.percent
        scrubPasses = scrub.passes
        guard let view = repair.view else { return }
        let peers = repair.peers.filter { !view.partitions(sharedWith: $0.node).isEmpty }
        pendingComparisons = peers.count { $0.isRequested && $0.isReachable }
        divergentKeys = Divergence.union(peers.map(\.divergence), in: view.tokenSpace)
        let lowest = Set(peers.flatMap { $0.divergence.tokens.prefix(Self.tokenLimit) })
        divergentTokens = Array(lowest.sorted().prefix(Self.tokenLimit))
        let times = peers.filter(\.isReachable).compactMap(\.comparedAt)
        if times.count == peers.count, view.owned.subtracting(view.held).isEmpty {
            ageMilliseconds = Int((times.min() ?? now).nanoseconds(to: now) / 1_000_000)
        }
    }
}
