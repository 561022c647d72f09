import ClusterMessages
import Ring
import StateMachines

/// Says what the zones of a cluster lack for local quorums, and what to do.
struct SiteAdvice {
    let ring: HashRing
    /// Whether a member uses local quorums by default.
    let areQuorumsLocal: Bool

    private var layout: SiteLayout { ring.siteLayout }

    /// The problem of a cluster in which the stop of one member ends a local quorum that clients may rely on.
    var problem: HealthProblem? {
        let frail: [SiteLayout.Zone] = layout.frailZones
        guard !frail.isEmpty, areQuorumsLocal || layout.isMadeForSites else { return nil }
        return HealthProblem(
            .site,
            "local quorums cannot outlast one member in \(Self.names(of: frail)), where some keys have only "
                + "\(Site.leastQuorum) owners: \(remedy(for: frail))")
    }

    /// The note about zones in which local quorums are not local. Beside whole sites, such a zone only breaks ties.
    var note: String? {
        let zones: [SiteLayout.Zone] = layout.zonesWithoutQuorum
        guard !zones.isEmpty, areQuorumsLocal, !layout.isMadeForSites, problem == nil else { return nil }
        return "local quorums are the usual majority in \(Self.names(of: zones)), where some keys have fewer than "
            + "\(Site.leastQuorum) owners: \(remedy(for: zones))"
    }

    private func remedy(for zones: [SiteLayout.Zone]) -> String {
        if layout.hasReplicas(alsoFor: zones.map(\.name)) {
            return zones.map { "add \(Wording.count(Site.leastOwners - $0.members, "member")) to \($0.name)" }
                .joined(separator: ", and ")
        }
        let strays: [Member] = ring.members.filter {
            $0.effectiveState.isPlaced && !layout.sites.contains($0.effectiveZone)
        }
        if layout.sites.count > 1, layout.replicas >= Site.leastOwners * layout.sites.count, !strays.isEmpty {
            return "move \(strays.map(\.name).sorted().prefix(8).joined(separator: ", ")) to a site with toystore zone"
        }
        return (layout.zones.count > 2 && layout.replicas >= SiteLayout.leastReplicas ? "use fewer zones, or " : "")
            + "move to a new cluster with --replicas \(Site.leastOwners * layout.zones.count)"
    }

    private static func names(of zones: [SiteLayout.Zone]) -> String {
        guard !zones.allSatisfy(\.isSite) else { return Wording.sites(zones.map(\.name)) }
        return "the \(zones.count == 1 ? "zone" : "zones") " + zones.map { "\"\($0.name)\"" }.joined(separator: " and ")
    }
}

extension Wording {
    /// Says what a change would leave of some sites.
    static func shrinkage(of zones: [SiteLayout.Zone]) -> String {
        let owners: Int = zones.map(\.owners.lowerBound).min() ?? 0
        return
            "\(sites(zones.map(\.name))) would have only \(count(owners, "owner")) of some keys, too few for a local "
            + "quorum that outlasts one member"
    }
}
