import Causality
import Coordinator
import Gossip
import Ring
import StateMachines

/// The cluster as this node sees it at one time: the ring, and which of its members can be reached. It is immutable,
/// and all shards share it.
@usableFromInline package final class ClusterView: Sendable {
    /// The owners and holders of each partition.
    package let ring: HashRing
    /// The identity of this node.
    package let own: NodeID
    /// The index of this node in the ring, or `nil` if it is not a member.
    package let ownIndex: MemberIndex?
    /// The generation under which requests begin. Every copy that they read from now on is at least as recent.
    package let generation: ReapGeneration

    /// Whether this node is the only member, and owns and holds every partition, of which none is lost.
    let hasEverythingAlone: Bool
    package let site: Site
    /// The sites of which no member can be reached.
    package let cutSites: [String]
    package let standing: Standing
    package let sick: SickList
    package let distances: Distances

    /// Whether no member is sick, and all are near.
    let areAllQuick: Bool
    /// Whether all members can be reached.
    let reachesAll: Bool
    private let reachable: [Bool]
    /// The addresses that gossip uses for members, if they differ from those in the members' records. Never iterated.
    private let gossipAddresses: [NodeID: GossipAddress]

    /// Creates the view of the node `own`.
    ///
    /// - Parameters:
    ///   - unreachable: The members that cannot be reached.
    ///   - gossipAddresses: The addresses that gossip uses for members, if they differ from those in their records.
    package init(
        ring: HashRing, own: NodeID, unreachable: Set<NodeID>, gossipAddresses: [NodeID: GossipAddress] = [:],
        generation: ReapGeneration = .first, standing: Standing = Standing(), sick: SickList = SickList(),
        distances: Distances = Distances()
    ) {
        self.distances = distances
        self.sick = sick
        areAllQuick = sick.notes.isEmpty && distances.roundTrips.isEmpty
        self.standing = standing
        site = Site(of: own, in: ring)
        self.generation = generation
        self.gossipAddresses = gossipAddresses
        self.ring = ring
        self.own = own
        ownIndex = ring.index(of: own)
        hasEverythingAlone =
            ring.members.count == 1 && ring.members[0].id == own && ring.lostPartitions == nil
            && ring.ownedCount(of: 0) == ring.configuration.partitions && ring.missingCounts == [0]
        reachable = ring.members.map { $0.id == own || !unreachable.contains($0.id) }
        reachesAll = !reachable.contains(false)
        cutSites = ring.siteLayout.sites.filter { [reachable] site in
            !zip(ring.members, reachable).contains { $1 && $0.effectiveZone == site && $0.effectiveState != .waiting }
        }
    }

    /// Returns whether a member can be reached, judged by this node's connection to it, or by gossip if it has had
    /// none.
    @inlinable
    package func isReachable(_ member: MemberIndex) -> Bool {
        isReachable(at: Int(member))
    }

    /// Returns whether this node's copies of a partition may lack votes that it has cast.
    ///
    /// - Parameter forgettings: The store's count, from after the copies were read.
    package func isCatchingUp(_ partition: PartitionID, forgettings: UInt64 = 0) -> Bool {
        standing.doubts(partition) || forgettings > standing.forgettings
    }

    @usableFromInline
    func isReachable(at index: Int) -> Bool {
        index < reachable.count && reachable[index]
    }

    /// Returns the identity of a member of this ring.
    package func id(of member: MemberIndex) -> NodeID {
        ring.members[Int(member)].id
    }
}

extension ClusterView {
    /// Returns whether a node is a member of the ring and can be reached.
    package func isReachable(_ node: NodeID) -> Bool {
        ring.index(of: node).map { isReachable($0) } ?? false
    }

    /// Returns the possible addresses of a member, the most likely one first: the address that gossip uses, then the
    /// one in its record. Either can be outdated. The handshake of a connection shows which node is at an address.
    package func addresses(of node: NodeID) -> [GossipAddress] {
        guard let member = ring.index(of: node).map({ ring.members[Int($0)] }) else { return [] }
        let recorded = GossipAddress(host: member.host, port: member.port)
        return [gossipAddresses[node], recorded].compactMap { $0 }
    }

    /// Whether a majority of the owners and a majority of the holders can be reached, for every partition.
    /// O(partitions).
    package var hasQuorum: Bool {
        ring.partitions.allSatisfy { hasMajority(of: $0) { isReachable($0) } }
    }

    /// Returns whether a majority of a partition's owners and a majority of its holders count.
    package func hasMajority(of partition: PartitionID, where counts: (MemberIndex) -> Bool) -> Bool {
        let replicas = ring.replicas(of: partition)
        var (owners, holders) = (0, 0)
        for position in replicas.indices where counts(replicas[position]) {
            owners += position < replicas.ownerCount ? 1 : 0
            holders += replicas.holds(at: position) ? 1 : 0
        }
        return 2 * owners > replicas.ownerCount && 2 * holders > replicas.holderCount
    }
}
