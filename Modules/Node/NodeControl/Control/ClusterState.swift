import Gossip
import NodeRequests
import ReplicaSync
import Ring
import StateMachines

/// What this node knows about the members. All parts of the ``ControlPlane`` share it, and it calls none of them.
///
/// | a change of the membership is | property | used by |
/// |---|---|---|
/// | merged | `merged` | this node's further changes of it |
/// | on disk | `membership` | exchanges with peers |
/// | published | `view`, `published` | the shards, and this node's own transfers |
/// | adopted by all shards | `adopted` | answers to other nodes' transfers |
final class ClusterState {
    let own: NodeID
    let configuration: ControlConfiguration
    var durable: DurableMembership
    var gossip: SWIM
    var reachability: Reachability
    var publisher: ViewPublisher
    var clocks: MemberClocks
    var distance: DistanceWatch = DistanceWatch()
    var startup = StartupGuard()
    var exchanges = ExchangeTable()
    var spreading: ChangeSpreading = ChangeSpreading()
    var splitWatch = SplitWatch()
    var foreignClaim: ForeignClaim = ForeignClaim()
    var voters: VoterWatch = VoterWatch()
    private var generator: SeededGenerator

    /// The maximum number of members to contact at once because there has been no connection to them.
    private static let firstExchangeLimit = 16

    init(
        _ membership: Membership, gossip: SWIM, publisher: ViewPublisher,
        configuration: ControlConfiguration, generator: SeededGenerator
    ) {
        own = publisher.latest.own
        self.configuration = configuration
        durable = DurableMembership(membership, retryDelay: configuration.persistRetry)
        self.gossip = gossip
        reachability = Reachability(reconnectTime: configuration.reconnectTime)
        self.publisher = publisher
        clocks = MemberClocks(own: publisher.latest.own)
        self.generator = generator
    }

    /// The records of all members, with the changes that wait for the disk.
    var merged: Membership { durable.pending }
    /// The records of all members, as they are on disk.
    var membership: Membership { durable.current }
    var ownRecord: Member? { membership[own] }
    /// The view that was published last.
    var view: ClusterView { publisher.latest }
    /// The same in the form that background work uses.
    var published: TransferView { publisher.latestForTransfers }
    /// The latest view that all shards use.
    var adopted: TransferView { publisher.adopted }
    var isInRing: Bool { ownRecord?.effectiveState.isInRing ?? false }
    /// Whether this node has never had all partitions that it owns.
    var isNew: Bool { ownRecord.map { $0.state <= .joining } ?? false }

    /// Whether this node reaches a majority of the replicas of every partition, and enough of them vote.
    var hasQuorum: Bool { view.hasQuorum && !voters.lacksVoters(in: view) }

    var nextDeadline: Instant? {
        gossip.nextDeadline.orEarlier(durable.nextDeadline).orEarlier(startup.nextDeadline)
            .orEarlier(reachability.nextDeadline).orEarlier(splitWatch.nextDeadline).orEarlier(voters.nextDeadline)
            .orEarlier(spreading.nextDeadline).orEarlier(foreignClaim.nextDeadline)
    }

    /// Returns the sorted names of those of some nodes whose records are known.
    func names(of nodes: [NodeID]) -> [String] {
        nodes.compactMap { membership[$0]?.name }.sorted()
    }

    /// Returns what changes to a membership would do.
    func plan(
        _ changes: [MembershipChange], balancingTables: Bool = false, for membership: Membership
    ) throws(MembershipPlan.Failure) -> MembershipPlan {
        let view = view
        // What happens to a member that is replaced depends on whether it can be reached now.
        let changes = changes.map { change in
            guard case .replace(let old, let new, _) = change else { return change }
            return .replace(old, with: new, isAlive: view.isReachable(old))
        }
        return try MembershipPlan(
            changes, balancingTablesAt: balancingTables ? own : nil, to: membership, configuration: configuration.ring,
            after: view.ring
        ) { view.isReachable($0) }
    }

    /// Changes this node's record. The change is published when it is on disk.
    func amendOwnRecord(into effects: inout Effects<ControlEffect>, _ change: (inout Member) -> Void) {
        if durable.amend(own, change) {
            durable.write(into: &effects)
        }
    }

    /// Has the store use a new actor for the dots of writes.
    func changeActor(into effects: inout Effects<ControlEffect>) {
        effects.emit(.adoptActor(NodeID(high: generator.next(), low: generator.next())))
    }

    /// Exchanges memberships with a node, unless that is under way.
    func exchange(
        with node: NodeID, carrying note: SickNote? = nil, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        guard node != own, membership[node] != nil, exchanges.begin(with: node, at: now) else { return }
        var request = MembershipExchange(configuration: configuration.ring, membership: membership)
        request.sickNote = note
        effects.emit(.exchange(request, with: node))
    }

    /// Passes on the changes of the membership, if there are any and it is time.
    func spreadChanges(at now: Instant, into effects: inout Effects<ControlEffect>) {
        if spreading.beginRound(among: view.ring.members.count, at: now) { startExchanges(at: now, into: &effects) }
    }

    /// Exchanges memberships with a few random members, and with some to which there has been no connection yet.
    /// Without a connection, this node would notice their failure later.
    func startExchanges(at now: Instant, into effects: inout Effects<ControlEffect>) {
        var others = view.ring.members.map(\.id).filter { $0 != own && !reachability.unreachable.contains($0) }
        for node in others.filter({ !reachability.wasTried($0) }).prefix(Self.firstExchangeLimit) {
            exchange(with: node, at: now, into: &effects)
        }
        for _ in 0..<min(configuration.exchangeFanout, others.count) {
            let index = Int(generator.below(UInt64(others.count)))
            exchange(with: others.remove(at: index), at: now, into: &effects)
        }
    }
}
