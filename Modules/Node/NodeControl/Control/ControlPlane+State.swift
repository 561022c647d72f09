import Causality
import ClusterMessages
import Gossip
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage

// What drivers read. The parts of the control plane have the answers.
extension ControlPlane {
    /// The records of all members, as they are on disk.
    package var membership: Membership { cluster.membership }

    /// This node's record.
    package var ownRecord: Member? { cluster.ownRecord }

    /// Whether this node is in the ring. Otherwise it has left or was removed, and stores nothing any more.
    package var isInRing: Bool { cluster.isInRing }

    /// The view that was published last.
    package var view: ClusterView { cluster.view }

    /// The members' clocks, and the cluster's common time.
    package var clock: ClusterClock { cluster.clocks.clock }

    /// The progress of this node's pulls of the partitions that it owns.
    package var inboundProgress: InboundTransfer.Progress { background.machines.inbound.progress }

    /// The partitions of which this node still has to send entries to their owners: strays, and what it holds as a
    /// former owner.
    package var outboundPartitions: PartitionSet { background.machines.outbound.pending }

    /// The time until which background work waits, so that requests stay fast; `nil` if it need not.
    package var pauseEnd: Instant? { background.pacing.cycle.pauseEnd }

    /// The recipients for which this node has hints.
    package var hintRecipients: [NodeID] { background.machines.hints.pending }

    /// The status of a member in the gossip protocol, or `nil` if it is unknown there.
    package func gossipStatus(of node: NodeID) -> GossipMember.Status? {
        cluster.gossip.member(node)?.status
    }

    /// How much this node doubts its own health in the gossip protocol: 0 is healthy, 8 is the worst.
    package var gossipHealthScore: Int { cluster.gossip.healthScore }

    /// The latest incarnation of a member that is known here.
    package func incarnation(of node: NodeID) -> UInt64? {
        node == cluster.own ? cluster.gossip.own.incarnation : cluster.gossip.member(node)?.incarnation
    }

    /// Returns by how many milliseconds a member's clock is ahead of the cluster's common time, or `nil` if that is
    /// unknown.
    package func clockOffset(of node: NodeID) -> Int64? {
        report.clockOffset(of: node)
    }

    /// Whether the clocks of most members were read since this node started.
    package var hasComparedClocks: Bool { clock.isCompared }

    /// Returns for how long this node has been unable to reach a member, or `nil` if it can, or has never tried.
    package func downtime(of member: NodeID, at now: Instant) -> Duration? {
        report.downtime(of: member, at: now)
    }

    /// Whether a node that does not serve will stay so unless an operator acts: it is not admitted, has left, or needs
    /// members that are down or data that is damaged.
    package var awaitsOperator: Bool { condition.awaitsOperator }

    /// What an operator should know about the membership, in a sentence each: too few copies or zones, and changes that
    /// do not take effect. Empty in a healthy cluster.
    package var notes: [String] { report.notes }

    /// Returns what changes to the membership would do. O(members × partitions).
    package func plan(_ changes: [MembershipChange]) throws(MembershipPlan.Failure) -> MembershipPlan {
        try cluster.plan(changes, for: membership)
    }

    /// Returns the same for a plan that can also have the cluster balance its tables.
    package func plan(_ changes: [MembershipChange], balancingTables: Bool) throws(MembershipPlan.Failure)
        -> MembershipPlan
    {
        try cluster.plan(changes, balancingTables: balancingTables, for: membership)
    }

    /// Whether this node serves requests: it has finished joining and has not left, and its store accepts writes and is
    /// not being revalidated. After its start, it has also caught up with the holders that it can reach.
    ///
    /// - Parameter acceptsWrites: Whether this node has asked the others for its record since it started, so that the
    ///   store accepts writes.
    package func isServing(acceptsWrites: Bool) -> Bool {
        condition.isServing(acceptsWrites: acceptsWrites)
    }

    /// Returns whether this node is ready for requests, and otherwise what it waits for.
    ///
    /// - Parameters:
    ///   - acceptsWrites: As in ``isServing(acceptsWrites:)``.
    ///   - failure: The failure of the disk that makes the store reject writes.
    package func readiness(acceptsWrites: Bool, failure: StorageFailure?) -> Readiness {
        condition.readiness(acceptsWrites: acceptsWrites, failure: failure)
    }

    /// Whether this node has left the cluster and the others have everything that it had, so that its process can be
    /// stopped for good. Its data directory is still needed if it has a quarantine, which only the store knows.
    ///
    /// Other nodes may send copies until they know that it has left. Those are handed over too.
    package var hasLeft: Bool {
        ownRecord?.effectiveState == .left
            && departure.obstacle(of: ownRecord, in: view.ring, remains: background.remains) == nil
    }

    /// What keeps this node from being stopped for good, in a sentence; `nil` if nothing does, because it has left or
    /// was removed.
    package func unfinishedDeparture(damagedRecords: UInt64, quarantinedKeys: Int = 0) -> String? {
        condition.unfinishedDeparture(damagedRecords: damagedRecords, quarantinedKeys: quarantinedKeys)
    }

    /// Returns the statistics that this node reports to others. `reader` reads its store. O(partitions × members).
    package func statistics(
        of reader: ObjectReader, for request: StatisticsRequest = StatisticsRequest(), at now: Instant
    ) -> NodeStatistics {
        condition.statistics(of: reader, for: request, at: now)
    }

    /// Returns what keeps this node from serving, or from making progress. It asks no other member. O(partitions).
    ///
    /// - Parameters:
    ///   - reader: Reads this node's store.
    ///   - acceptsWrites: As in ``isServing(acceptsWrites:)``.
    ///   - failure: The failure of the disk that makes the store reject writes.
    ///   - isDiskHanging: Whether a read or a write has been waiting for the disk for many seconds.
    package func problems(
        of reader: ObjectReader, acceptsWrites: Bool, failure: StorageFailure?, isDiskHanging: Bool = false
    ) -> [HealthProblem] {
        nodeProblems.all(of: reader, acceptsWrites: acceptsWrites, failure: failure, isDiskHanging: isDiskHanging)
    }

    /// One of these problems that no observation reports: a holder keeps this node from catching up.
    package var catchUpProblem: HealthProblem? { nodeProblems.catchUp }

    /// The other one: the clocks disagree, and too few are known to outvote one.
    package var clockProblem: HealthProblem? { nodeProblems.clock }

    /// Why this node is passed over and not ready, in a sentence; `nil` if it is well.
    package var ailment: String? { condition.ailment }

    /// Whether this node reaches a majority of the replicas of every partition, and enough of them vote.
    package var hasQuorum: Bool { cluster.hasQuorum }

    /// The number of partitions in which this node does not vote, because it is catching up.
    package var catchingUpCount: Int { condition.catchingUpCount }

    /// Returns the cluster as this node sees it, with the statistics of the members that have answered.
    ///
    /// - Parameters:
    ///   - earlier: The ``outline`` from before the members were asked. A later one could show a handover as finished
    ///     beside a report from before it, which does not count the former owner's copies as waiting yet.
    ///   - expectsAnswers: Whether all members were asked, so that one without statistics is a problem.
    package func status(
        from statistics: [NodeID: NodeStatistics], in earlier: ClusterOutline? = nil, expectsAnswers: Bool = true,
        at now: Instant
    ) -> ClusterStatus {
        var report: ClusterReport = report
        if let earlier { report.outline = earlier }
        return report.status(from: statistics, expectsAnswers: expectsAnswers, at: now)
    }

    package var outline: ClusterOutline { ClusterOutline(view: view, membership: membership) }

    /// Returns the state of a store's damage, or `nil` if it has none.
    package func damage(of reader: ObjectReader) -> DamageState? { condition.damage(of: reader) }

    /// The removed members that go on as a cluster of their own.
    package var estrangedMembers: [NodeID] { cluster.splitWatch.estranged }

    var condition: NodeCondition {
        NodeCondition(
            cluster: cluster, background: background, departure: departure, awaitedHolders: notices.awaitedHolders)
    }

    private var nodeProblems: NodeProblems {
        NodeProblems(condition: condition, isReapingStalled: reapingWatch.isStalled)
    }

    private var report: ClusterReport {
        ClusterReport(
            cluster: cluster, evictionObstacle: eviction.obstacle, lateMember: reapResponder.handover.member,
            outline: outline)
    }
}
