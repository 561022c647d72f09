import Causality
import Gossip
import ReplicaSync
import Ring
import StateMachines

/// Reports what an operator should know about other nodes, and remembers enough to report each thing once.
final class MemberNotices {
    private let cluster: ClusterState
    /// The unreachable holders without which this node cannot get some of its partitions, in the order of their IDs.
    private(set) var awaitedHolders: [NodeID] = []
    /// Members that the gossip has found, and whose records have not arrived. The gossip limits their number.
    private var unnamed: [GossipMember] = []
    /// The members with this node's name that were reported.
    private var namesakes: Set<NodeID> = []
    /// The ID of the other cluster that was reported last, and when to report it again.
    private var foreign: (clusterID: UInt64, again: Instant)?

    init(_ cluster: ClusterState) {
        self.cluster = cluster
    }

    /// Reports what follows from the latest view.
    func viewChanged(into effects: inout Effects<ControlEffect>) {
        reportAwaitedHolders(into: &effects)
        reportNamedMembers(into: &effects)
        reportNamesakes(into: &effects)
    }

    /// Reports an observation with the member's name. The gossip finds a new member before its record arrives, so its
    /// joining is reported later.
    func report(_ observation: GossipObservation, into effects: inout Effects<ControlEffect>) {
        let name = observation.member.flatMap { cluster.membership[$0]?.name }
        if case .joined(let member) = observation, name == nil {
            unnamed = unnamed.filter { $0.id != member.id && cluster.gossip.status(of: $0.id) != nil } + [member]
        } else {
            effects.emit(.observe(.gossip(observation, name: name)))
        }
    }

    /// Reports a node of another cluster once, and again every ten minutes.
    func report(foreign other: RingConfiguration, at now: Instant, into effects: inout Effects<ControlEffect>) {
        if let foreign, foreign.clusterID == other.clusterID, now < foreign.again { return }
        foreign = (other.clusterID, now.advanced(by: .seconds(600)))
        effects.emit(.observe(.foreignExchange(other)))
    }

    /// Reports once when a member's clock has become wrong, and once when it is right again. Does nothing until most
    /// clocks have agreed, because it is not known earlier which of them are wrong.
    func reportClocks(into effects: inout Effects<ControlEffect>) {
        guard cluster.clocks.clock.hasMajority else { return }
        for change in cluster.clocks.clock.takeChanges() {
            effects.emit(.observe(.clockChanged(change, name: cluster.membership[change.node]?.name ?? "")))
        }
    }

    /// Reports each other member that has this node's name and an open connection, once for as long as both keep the
    /// name. Both nodes continue, because only people and commands use names. A new member may take the name of a dead
    /// one.
    func reportNamesakes(into effects: inout Effects<ControlEffect>) {
        guard let name = cluster.ownRecord?.name else { return }
        var found: Set<NodeID> = []
        for record in cluster.membership.records
        where record.id != cluster.own && record.name == name && record.effectiveState.isInRing
            && cluster.reachability.isOpen(record.id)
        {
            found.insert(record.id)
            if !namesakes.contains(record.id) {
                effects.emit(.observe(.nameShared(with: record)))
            }
        }
        namesakes = found
    }

    /// Reports new members whose records have arrived.
    private func reportNamedMembers(into effects: inout Effects<ControlEffect>) {
        for member in unnamed {
            if let name = cluster.membership[member.id]?.name {
                effects.emit(.observe(.gossip(.joined(member), name: name)))
            }
        }
        unnamed = unnamed.filter { cluster.membership[$0.id] == nil }
    }

    /// Finds the ``awaitedHolders`` of the latest view, and reports them if they have changed.
    private func reportAwaitedHolders(into effects: inout Effects<ControlEffect>) {
        let view = cluster.published
        var found: Set<NodeID> = []
        if !cluster.reachability.unreachable.isEmpty {
            for partition in view.owned.subtracting(view.held) { found.formUnion(view.awaitedHolders(of: partition)) }
        }
        guard found != Set(awaitedHolders) else { return }
        awaitedHolders = found.sorted()
        if !found.isEmpty { effects.emit(.observe(.awaitsHolders(names: cluster.names(of: awaitedHolders)))) }
    }
}
