/// What a membership means for each site. Starts, plans, evictions and the status all ask it.
///
/// In a cluster with six or more replicas and several zones, a *site* is a named zone that has at least two owners of
/// every partition. It needs three to outlast a member.
///
/// The layout counts the owners that placement guarantees, so it depends on neither IDs nor weights.
package struct SiteLayout: Sendable {
    package struct Zone: Hashable, Sendable {
        package let name: String
        /// The number of its members that own partitions.
        package let members: Int
        /// How many owners of a partition it can have.
        package let owners: ClosedRange<Int>
        package let isSite: Bool
    }

    /// The fewest replicas with which a cluster has sites.
    package static let leastReplicas: Int = 2 * Site.leastOwners

    /// The zones that own partitions, ordered by name.
    package let zones: [Zone]
    /// The names of those that are sites.
    package let sites: [String]
    package let replicas: Int

    /// Computes the layout of some records in O(members).
    package init(_ records: [Member], replicas: Int) {
        var counts: [String: Int] = [:]
        for record in records where record.effectiveState.isPlaced { counts[record.effectiveZone, default: 0] += 1 }
        let sizes: [(key: String, value: Int)] = counts.sorted { $0.key < $1.key }
        let copies: Int = min(replicas, sizes.reduce(0) { $0 + $1.value })
        let bounds: ZoneBounds = ZoneBounds(sizes: sizes.map(\.value), replicas: copies)
        // A zone has the copies for which the others lack room, and lacks those that they must have.
        let (room, free): (Int, Int) = (bounds.upper.reduce(0, +) - copies, copies - bounds.lower.reduce(0, +))
        let canHaveSites: Bool = replicas >= Self.leastReplicas && sizes.count > 1
        zones = sizes.enumerated().map { index, size in
            let (lower, upper): (Int, Int) = (bounds.lower[index], bounds.upper[index])
            let owners: ClosedRange<Int> = max(lower, upper - room)...min(upper, lower + free)
            return Zone(
                name: size.key, members: size.value, owners: owners,
                isSite: canHaveSites && !size.key.isEmpty && owners.lowerBound >= Site.leastQuorum)
        }
        sites = zones.filter(\.isSite).map(\.name)
        self.replicas = replicas
    }

    /// The zones in which the local quorum of some partition needs both of two owners, and so ends with either.
    package var frailZones: [Zone] { zones.count > 1 ? zones.filter { $0.owners.contains(Site.leastQuorum) } : [] }

    /// The zones in which requests for some partition use the usual majority instead of a local quorum.
    package var zonesWithoutQuorum: [Zone] {
        zones.count > 1 ? zones.filter { $0.owners.lowerBound < Site.leastQuorum } : []
    }

    /// Whether there are several sites with three replicas for each, so that the cluster was made for local quorums.
    package var isMadeForSites: Bool { sites.count > 1 && hasReplicas() }

    /// Returns whether the replicas suffice for three owners at each site and in each of some further zones, beside
    /// what the remaining zones own.
    package func hasReplicas(alsoFor further: [String] = []) -> Bool {
        let whole: Set<String> = Set(sites + further)
        let rest: Int = zones.reduce(0) { $0 + (whole.contains($1.name) ? 0 : min($1.members, Site.leastOwners)) }
        return replicas >= max(Site.leastOwners * whole.count + rest, Self.leastReplicas)
    }

    /// Returns whether a node can join in a zone without an operator. Beside a site with three owners, a new zone has
    /// to be able to become one too. Otherwise its name is more likely a mistake.
    package func hasRoom(for zone: String) -> Bool {
        zones.contains { $0.name == zone } || !zones.contains { $0.isSite && $0.owners.lowerBound >= Site.leastOwners }
            || !zone.isEmpty && hasReplicas(alsoFor: [zone])
    }

    /// Returns the sites that a change leaves with fewer owners, and with fewer than three, as they are after it.
    ///
    /// A site that ends does not count. Neither does one that has two owners for lack of replicas, as the zones of any
    /// growing cluster can.
    package func sites(shrinkingIn after: SiteLayout) -> [Zone] {
        let least: Int = hasReplicas() ? Site.leastQuorum : Site.leastOwners
        return zones.filter { $0.isSite && $0.owners.lowerBound >= least }.compactMap { site in
            after.zones.first {
                $0.name == site.name && $0.owners.lowerBound < min(site.owners.lowerBound, Site.leastOwners)
            }
        }
    }
}
