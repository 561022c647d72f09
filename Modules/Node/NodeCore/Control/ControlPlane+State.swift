public import Causality
public import Gossip
public import ReplicaHandoff
public import Ring
public import StateMachines

extension ControlPlane {
    /// The records of all members, as they are on disk.
    public var membership: Membership { durableMembership.current }

    /// This node's record.
    public var ownRecord: Member? { membership[own] }

    /// Whether this node is in the ring. Otherwise it has left or was removed, and stores nothing any more.
    public var isInRing: Bool { ownRecord?.effectiveState.isInRing ?? false }

    /// The view that was published last.
    public var view: ClusterView { publisher.latest }

    /// The members' clocks, and the cluster's common time.
    public var clock: ClusterClock { clocks.clock }

    /// The progress of this node's pulls of the partitions that it owns.
    public var inboundProgress: InboundTransfer.Progress { transfers.inbound.progress }

    /// The partitions of which this node still has to send entries to their owners: strays, and what it holds as a
    /// former owner.
    public var outboundPartitions: PartitionSet { transfers.outbound.pending }

    /// The time until which background work waits, so that requests stay fast; `nil` if it need not.
    public var pauseEnd: Instant? { pacer.nextDeadline }

    /// The recipients for which this node has hints.
    public var hintRecipients: [NodeID] { transfers.hints.pending }

    /// The status of a member in the gossip protocol, or `nil` if it is unknown there.
    public func gossipStatus(of node: NodeID) -> GossipMember.Status? {
        gossip.member(node)?.status
    }

    /// How much this node doubts its own health in the gossip protocol: 0 is healthy, 8 is the worst.
    public var gossipHealthScore: Int { gossip.healthScore }

    /// The latest incarnation of a member that is known here.
    public func incarnation(of node: NodeID) -> UInt64? {
        node == own ? gossip.own.incarnation : gossip.member(node)?.incarnation
    }

    /// Returns by how many milliseconds a member's clock is ahead of the cluster's common time, or `nil` if that is
    /// unknown.
    public func clockOffset(of node: NodeID) -> Int64? {
        hasComparedClocks ? clock.offset(of: node) : nil
    }

    /// Whether the clocks of most members were read since this node started.
    public var hasComparedClocks: Bool { clock.isCompared }
}
