import Causality
import Gossip
import ReplicaSync
import Ring

/// What a ``ControlPlane`` reports for logs and metrics.
package enum ControlObservation: Sendable {
    /// An observation of the gossip protocol, with the name of the member that it is about. The name is `nil` if the
    /// observation is not about a member, or if this node does not have the member's record. The joining of a member is
    /// reported once its record has arrived.
    case gossip(GossipObservation, name: String?)
    /// This node has joined the cluster, and waits until an operator admits it.
    case waiting
    /// An operator has admitted this node, which gets a share of the data.
    case admitted
    /// This node now holds everything that it should own.
    case up
    /// An operator has this node leave the cluster. It hands over its data.
    case leaving
    /// An operator has cancelled that, or the departure is held back.
    case stays
    /// This node has left the cluster, because the others have all of its copies. It may still have a quarantine.
    case left
    /// This node was removed from the cluster.
    case removed
    /// This node removes a member that has been absent for too long.
    case evicted(Member)
    /// Members have been absent for too long, but their removal would not be safe.
    case notEvicted(EvictionObstacle)
    /// An operator's change does not take effect, with the explanation for operators.
    case conflict(MembershipConflict, explanation: String)
    /// This node cannot get some of its partitions until these members return, or are removed.
    case awaitsHolders(names: [String])
    /// This node holds a number of further partitions.
    case acquired(partitions: Int)
    /// Damaged copies of a number of partitions have everything again that the other holders have.
    case restored(partitions: Int)
    /// These partitions were transferred to their owners.
    case relinquished(PartitionSet)
    /// An observation of anti-entropy or of the scrub, with the name of the member that it is about.
    case repair(RepairObservation, name: String?)
    /// The ring has changed.
    case ringChanged(epoch: RingEpoch, members: Int)
    /// A node of another cluster with the same name sent its membership.
    case foreignExchange(RingConfiguration)
    /// The node's disk was rolled back, or another node runs on a copy of it. This node now uses a new actor for its
    /// writes, and pulls its partitions again.
    case rolledBack
    /// A member's clock has become wrong, compared with the time that the members have in common, or it is right again.
    case clockChanged(ClusterClock.Change, name: String)
    /// Another reachable member has this node's name.
    case nameShared(with: Member)
    /// The node's membership or incarnation could not be written to disk. The node will retry.
    case notPersisted
}
