import ClusterMessages
import Coordinator
import NodeRequests
import Ring
import StateMachines

/// Describes how the sites are doing, for the status and for evictions. No request depends on it.
struct SiteSurvey {
    private let view: ClusterView

    init(_ cluster: ClusterState) { view = cluster.view }

    var names: [String] { view.ring.siteLayout.sites }
    var cut: [String] { view.cutSites }

    /// The members of the ring, without those that wait for an operator.
    private var members: [Member] { view.ring.members.filter { $0.effectiveState != .waiting } }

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
        names.map { name in
            var site = SiteStatus(name: name, reachable: !cut.contains(name), localQuorum: hasLocalQuorum(in: name))
            for member in members where member.effectiveZone != name {
                if statistics[member.id] == nil { site.allReported = false }
                guard let backlog = statistics[member.id]?.backlogs.first(where: { $0.zone == name }) else { continue }
                site.pendingWrites += Int(UInt32(clamping: backlog.writes))
                site.behindSeconds = max(site.behindSeconds, Int(clamping: backlog.seconds))
                site.predatesRestart = site.predatesRestart || backlog.predatesStart
            }
            return site
        }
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
