import StateMachines

extension HashRing {
    /// Returns the sites, sorted, that can have acknowledged a local write which none of the other members has, if some
    /// members are `absent`. O(zones × partitions × replicas).
    package func lackedSites(without absent: (NodeID) -> Bool) -> [String] {
        let isAbsent: [Bool] = members.map { absent($0.id) }
        return Set(members.filter { absent($0.id) }.map(\.effectiveZone)).sorted().filter { zone in
            let site: Site = Site(zone: zone, in: self)
            return partitions.contains { partition in
                let replicas: ReplicaSet = replicas(of: partition)
                guard let owners = ownerCount(of: site, among: replicas) else { return false }
                let holders: [MemberIndex] = site.holders(among: replicas)
                // A write is on a majority of the owners, and on as many more holders as there are beyond these.
                return holders.count { isAbsent[Int($0)] } >= max(owners / 2 + 1 + holders.count - owners, 1)
            }
        }
    }

    /// Returns whether a majority of a partition's holders can miss the local writes of a site.
    package func hasSites(in partition: PartitionID) -> Bool {
        let replicas: ReplicaSet = replicas(of: partition)
        guard replicas.ownerCount > Site.leastOwners else { return false }
        return Set(replicas.map { members[Int($0)].effectiveZone }).contains {
            ownerCount(of: Site(zone: $0, in: self), among: replicas) != nil
        }
    }

    /// Returns a zone's number of owners if it acknowledges writes alone. Two are a site only if the cluster has sites.
    private func ownerCount(of site: Site, among replicas: ReplicaSet) -> Int? {
        guard configuration.replicas >= SiteLayout.leastReplicas else {
            return site.protectedOwnerCount(among: replicas)
        }
        return site.outsiders(among: replicas) == 0
            ? nil : replicas.prefix(replicas.ownerCount).count(where: site.contains)
    }
}

extension Wording {
    /// Says that a copy may lack the local writes of some sites.
    package static func lack(of sites: [String], in copy: String) -> String {
        "\(copy) may lack local writes of the \(sites.count == 1 ? "site" : "sites") \(sites.joined(separator: " and ")), "
            + "because too few of \(sites.count == 1 ? "its" : "their") members could be read"
    }
}
