import Coordinator
import Ring
import StateMachines
import WireFormat

/// Describes the zones of a cluster as sites, for the status and for evictions. No request depends on it.
///
/// Two or more zones are sites if there are three replicas for each, or if this node uses local quorums by default.
struct SiteSurvey {
    private let view: ClusterView
    /// The members of the ring, without those that wait for an operator.
    private let members: [Member]
    /// Their zones that have a name, sorted.
    let zones: [String]
    /// The same if they are sites; otherwise empty.
    let names: [String]

    init(_ cluster: ClusterState) {
        view = cluster.view
        members = view.ring.members.filter { $0.effectiveState != .waiting }
        zones = Set(members.map(\.effectiveZone)).subtracting([""]).sorted()
        let hasReplicas: Bool = view.ring.configuration.replicas >= Site.leastOwners * zones.count
        names = zones.count > 1 && (hasReplicas || cluster.configuration.usesLocalQuorums) ? zones : []
    }

    /// The sites of which no member can be reached.
    var cut: [String] { names.filter { !members(of: $0).contains(where: view.isReachable) } }

    /// Returns the advice to wait if one of some members is in a site that is cut off. The usual advice, to remove what
    /// is down, would split the cluster.
    func advice(about nodes: [NodeID]) -> String? {
        let awaited: [String] = cut.filter { members(of: $0).contains(where: nodes.contains) }
        return awaited.isEmpty ? nil : "wait for \(Wording.sites(awaited))"
    }

    /// Returns whether a member is in a site whose members are all far, as those of the smaller of two sites are.
    func isFarWithItsSite(_ node: NodeID) -> Bool {
        names.map(members(of:)).contains { $0.contains(node) && $0.allSatisfy(view.distances.far.contains) }
    }

    /// Returns the sites, with what the members that have answered keep for them. O(sites × partitions × replicas).
    func statuses(from statistics: [NodeID: NodeStatistics]) -> [SiteStatus] {
        let cut: [String] = cut
        return names.map { name in
            var site = SiteStatus(name: name, reachable: !cut.contains(name), localQuorum: hasLocalQuorum(in: name))
            for member in members where member.effectiveZone != name {
                if statistics[member.id] == nil || !member.supports(.localQuorums) { site.allReported = false }
                guard let backlog = statistics[member.id]?.backlogs.first(where: { $0.zone == name }) else { continue }
                site.pendingWrites += Int(UInt32(clamping: backlog.writes))
                site.behindSeconds = max(site.behindSeconds, Int(clamping: backlog.seconds))
                site.predatesRestart = site.predatesRestart || backlog.predatesStart
            }
            return site
        }
    }

    /// The note for a cluster with local quorums in which one member's failure leaves a zone without them.
    var frailty: String? {
        let (ring, least): (HashRing, Int) = (view.ring, Site.leastOwners)
        let frail: [String] = zones.filter { zone in
            let site: Site = Site(zone: zone, in: ring)
            return ring.partitions.contains { partition in
                let replicas = ring.replicas(of: partition)
                return replicas.prefix(replicas.ownerCount).count(where: site.contains) < least
            }
        }
        guard zones.count > 1, !frail.isEmpty else { return nil }
        var remedies: [String] = frail.compactMap { zone in
            let lack: Int = least - members.count { $0.effectiveZone == zone && $0.effectiveState.isPlaced }
            return lack > 0 ? "add \(Wording.count(lack, "member")) to \(zone)" : nil
        }
        if ring.configuration.replicas < least * zones.count || remedies.isEmpty {
            remedies.append("move to a new cluster with --replicas \(least * zones.count)")
        }
        return "local quorums cannot outlast one member in \(Wording.sites(frail)), where some keys have fewer than "
            + "\(least) owners: \(remedies.joined(separator: ", and "))"
    }

    func members(of zone: String) -> [NodeID] { members.filter { $0.effectiveZone == zone }.map(\.id) }

    private func hasLocalQuorum(in zone: String) -> Bool {
        let site: Site = Site(zone: zone, in: view.ring)
        return view.ring.partitions.allSatisfy { partition in
            let replicas: ReplicaSet = view.ring.replicas(of: partition)
            let reached: PositionSet = replicas.indices.reduce(into: []) {
                if view.isReachable(replicas[$1]) { $0.insert($1) }
            }
            let map = ReplicaMap(
                of: replicas, without: PositionSet(bits: site.outsiders(among: replicas)), reachable: reached)
            return [map.owners, map.holders].allSatisfy { 2 * ($0 & reached).count > $0.count }
        }
    }
}
