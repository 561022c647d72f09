import Coordinator
import Hashing
import Ring
import StateMachines

/// The members for one request, by position: the owners and holders of the partition in one ring, then the fallbacks
/// once they are needed.
struct ReplicaPlan {
    let view: ClusterView
    let partition: PartitionID
    let replicas: ReplicaSet
    private(set) var fallbacks: [MemberIndex] = []
    /// The members that count. With a local quorum, these are only those of this node's site.
    private(set) var map: ReplicaMap
    /// The replicas of other sites, if the request has a local quorum.
    let distant: PositionSet

    /// Creates the plan for the partition of `token`. It includes fallbacks only if a replica cannot be reached.
    init(view: ClusterView, token: Token, down: DownNodes, isLocal: Bool = false) {
        self.view = view
        partition = view.ring.partition(of: token)
        replicas = view.ring.replicas(of: partition)
        var reachable = PositionSet(first: replicas.count)
        if !view.reachesAll || !down.isEmpty {
            for position in replicas.indices
            where !view.isReachable(replicas[position]) || down.contains(view.id(of: replicas[position])) {
                reachable.remove(position)
            }
        }
        distant = isLocal ? PositionSet(bits: view.site.outsiders(among: replicas)) : []
        map = ReplicaMap(of: replicas, without: distant, reachable: reachable)
        if (reachable | distant).count < replicas.count || replicas.isEmpty {
            addFallbacks(down: down)
        }
    }

    /// Whether only the members of this node's site count.
    var isLocal: Bool { !distant.isEmpty }

    /// Whether most owners and most holders can be reached.
    var hasMajority: Bool {
        2 * (map.owners & map.reachable).count > map.owners.count
            && 2 * (map.holders & map.reachable).count > map.holders.count
    }

    /// The owners and holders of all sites.
    var wholeMap: ReplicaMap { ReplicaMap(of: replicas, without: [], reachable: map.reachable) }

    /// Returns the owners and holders that count for the local quorums of a zone.
    func map(ofZone zone: String) -> ReplicaMap {
        let site: Site = Site(zone: zone, in: view.ring)
        return ReplicaMap(
            of: replicas, without: PositionSet(bits: site.outsiders(among: replicas)), reachable: map.reachable)
    }

    /// The holders of other sites that can be reached, to which a sloppy request turns last.
    var distantHolders: PositionSet { distant & map.reachable & PositionSet(bits: replicas.holdsMask) }

    /// This node's view of the partition, which requests to replicas carry.
    var placement: PlacementView {
        PlacementView(epoch: view.ring.epoch, fingerprint: replicas.fingerprint)
    }

    /// The position of this node, or `nil` if it is neither a replica nor a fallback that was added.
    var ownPosition: Int? { view.ownIndex.flatMap { position(of: $0) } }

    func isHolder(_ position: Int) -> Bool { map.holders.contains(position) }

    /// Returns the replicas and fallbacks that meet a condition.
    func positions(where isWanted: (NodeID) -> Bool) -> PositionSet {
        (map.replicas | distant | map.fallbacks).reduce(into: PositionSet()) {
            if isWanted(node(at: $1)) { $0.insert($1) }
        }
    }

    /// Returns the time in which all of these members can answer, in nanoseconds; 0 if they are near.
    func roundTrip(to positions: PositionSet) -> Int64 {
        guard !view.areAllQuick else { return 0 }
        return positions.reduce(0) { max($0, view.distances.roundTrip(to: node(at: $1))) }
    }

    /// Adds the fallbacks if they are not there yet, and returns those that can be reached.
    @discardableResult
    mutating func addFallbacks(down: DownNodes) -> PositionSet {
        if fallbacks.isEmpty {
            var all: [MemberIndex] = view.ring.fallbacks(of: partition)
            if isLocal { all.removeAll { !view.site.contains($0) } }
            fallbacks = Array(all.prefix(PositionSet.capacity - replicas.count))
            for (offset, member) in fallbacks.enumerated() {
                map.fallbacks.insert(replicas.count + offset)
                if view.isReachable(member), !down.contains(view.id(of: member)) {
                    map.reachable.insert(replicas.count + offset)
                }
            }
        }
        return map.fallbacks & map.reachable
    }

    /// Returns the position of this node, for which it adds the fallbacks if necessary; `nil` if it is not a member.
    mutating func addOwnPosition(down: DownNodes) -> Int? {
        if ownPosition == nil { addFallbacks(down: down) }
        return ownPosition
    }

    func node(at position: Int) -> NodeID {
        view.id(of: position < replicas.count ? replicas[position] : fallbacks[position - replicas.count])
    }

    func position(of member: MemberIndex) -> Int? {
        if let position = replicas.firstIndex(of: member) {
            return position
        }
        return fallbacks.firstIndex(of: member).map { replicas.count + $0 }
    }

    func position(of node: NodeID) -> Int? {
        view.ring.index(of: node).flatMap { position(of: $0) }
    }

    /// Returns the members at these positions, with their names. Only for failures, because it copies the names.
    func members(at positions: PositionSet) -> [MissingMember] {
        positions.map { position in
            let index = position < replicas.count ? replicas[position] : fallbacks[position - replicas.count]
            let member = view.ring.members[Int(index)]
            return MissingMember(id: member.id, name: member.name)
        }
    }
}

extension ReplicaMap {
    /// Creates the map of some replicas, without fallbacks.
    package init(of replicas: ReplicaSet, without distant: PositionSet, reachable: PositionSet) {
        self.init(
            owners: PositionSet(first: replicas.ownerCount) - distant,
            holders: PositionSet(bits: replicas.holdsMask) - distant, fallbacks: [], reachable: reachable)
    }
}

/// The nodes whose connection was lost since the last view. The shard stops using them at once, without waiting for a
/// new view. They are few, so an array is enough.
struct DownNodes {
    private var nodes: [NodeID] = []

    var isEmpty: Bool { nodes.isEmpty }

    func contains(_ node: NodeID) -> Bool { nodes.contains(node) }

    mutating func insert(_ node: NodeID) {
        if !nodes.contains(node) {
            nodes.append(node)
        }
    }

    mutating func remove(_ node: NodeID) {
        nodes.removeAll { $0 == node }
    }
}
