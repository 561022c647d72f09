import NodeControl
import Ring
import Storage

/// What a node reports while it starts: mostly what the state machines of the start have decided.
package enum StartObservation: Sendable {
    /// The start is waiting. This is reported when the obstacle changes, and every 15 seconds.
    case waiting(StartObstacle)
    /// The node continues as a member of its cluster, although there is this problem with a seed.
    case resumed(despite: SeedProblem)
    /// The node has promised to create a cluster with others, or to lead its creation. The promise is on the disk.
    case promised(FormationRecord)
    /// A promise could not be written, so it does not count.
    case notPromised(StorageFailure, directory: String)
    /// This node creates a cluster together with other new nodes, as the leader. The names include its own.
    case created(cluster: String, members: [String])
    /// The settings of the node have changed since its last start.
    case changed(RestartChanges)
    /// Another member has the node's name, but does not answer.
    case nameReused(Member)
    /// The node takes the place of a member. If that one is running, it hands over its data and leaves. Otherwise it is
    /// removed.
    case replaces(Member, isAlive: Bool)
    /// The store is open.
    case opened(OpenedStore)
    /// The operator has given up records that may be lost.
    case lossAccepted
    /// Records may be lost, so keys that are not found are answered as damaged.
    case mayLackRecords
}

/// Why a start is waiting.
package enum StartObstacle: Hashable, Sendable {
    /// The nodes that are to create a cluster together have not agreed yet, for this reason.
    case newNodes(String)
    /// No seed has let the node join.
    case seed(SeedProblem)
    /// The name that the node advertises does not resolve.
    case ownName(String)
}

/// What was found on the disk when the store was opened.
package struct OpenedStore: Sendable {
    /// What recovery has found.
    package var recovery: RecoveryReport
    /// The statistics of the storage engine.
    package var statistics: StorageStatistics
    /// The objects that the store has, including tombstones.
    package var objects: SpaceUsage
    /// Whether an earlier store of this node was lost.
    package var hasLostData: Bool
    /// The time that it took, in nanoseconds.
    package var nanoseconds: Int64
}
