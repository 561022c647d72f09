import Hashing
import PlantedBugs
import StateMachines

/// What some changes to a membership would do, so that an operator can decide.
///
/// A plan is a pure function of the membership and the changes, and no node stores it. The node that applies the
/// changes computes the plan again: its ``token`` is the same if the changes still do the same.
package struct MembershipPlan: Hashable, Sendable {
    /// Partitions that a member has to fetch from another because of the changes.
    package struct Move: Hashable, Sendable {
        /// The member that gives the partitions away if it can still be asked, or else another holder. The recipient
        /// may copy them from any holder.
        package let from: NodeID
        /// The recipient.
        package let to: NodeID
        /// The partitions.
        package let partitionSet: PartitionSet
        /// The number of partitions.
        package var partitions: Int { partitionSet.count }
    }

    /// Something that an operator must accept before the changes are applied.
    package enum Risk: String, Hashable, Sendable, CaseIterable {
        /// A holder of some partitions is removed, and no remaining member that can be reached has a complete copy.
        case lastCopy = "last-copy"
        /// There are fewer members than copies, and so fewer copies of each key.
        case fewerCopies = "fewer-copies"
        /// The copies of a key are in fewer zones.
        case fewerZones = "fewer-zones"
        /// A site has fewer owners of some keys than before, and too few for a local quorum that outlasts a member.
        case smallerSite = "smaller-site"
    }

    /// Why changes cannot be applied at all.
    package enum Failure: Error, Hashable, Sendable {
        /// There are no changes, or more than ``PlanToken/changeLimit``.
        case wrongCount
        /// The member of this change is unknown, has left, or was removed.
        case notAMember(MembershipChange)
        /// This change cannot be applied to the member, for this reason.
        case refused(MembershipChange, MembershipChange.Refusal)
        /// No member would own anything.
        case nobodyRemains
    }

    /// Identifies the changes and the membership.
    package let token: PlanToken
    /// What moves, ordered by sender and recipient.
    package let moves: [Move]
    /// What the changes would break, with the number of partitions that lose their last copy, or of the copies,
    /// zones or owners at a site that remain.
    package let risks: [Risk: Int]
    /// The sites of ``Risk/smallerSite``, as they are after the changes.
    package let smallerSites: [SiteLayout.Zone]
    /// The least number of complete copies of a partition while the data moves, at members that can be reached.
    package let leastCopies: Int
    /// The number of partitions of which a quorum of the copies is removed, with those removed earlier and not restored
    /// yet. The remaining copies may lack acknowledged writes.
    package let partitionsLosingQuorum: Int
    /// The same for the copies at one site, which may be the only ones with its local writes.
    package let partitionsLosingLocalQuorum: Int
    /// The number of partitions that lose either quorum if the members that cannot be reached have lost their copies
    /// too. Only an operator may apply a plan with such partitions.
    package let partitionsAtRisk: Int
    /// The membership after the changes. To apply the plan, merge it.
    package let result: Membership

    /// Computes a plan in O(members × partitions).
    ///
    /// - Parameters:
    ///   - ring: Any ring, such as the current one. It can save time.
    ///   - isReachable: Whether a member can be reached. The copies of others may be lost.
    package init(
        _ changes: [MembershipChange], to membership: Membership, configuration: RingConfiguration,
        after ring: HashRing? = nil, isReachable: (NodeID) -> Bool = { _ in true }
    ) throws(Failure) {
        try self.init(
            changes, balancingTablesAt: nil, to: membership, configuration: configuration, after: ring,
            isReachable: isReachable)
    }

    /// Computes a plan that can also have the cluster balance its tables. That changes the own fields of `chooser`, so
    /// only this member may apply the result.
    package init(
        _ changes: [MembershipChange], balancingTablesAt chooser: NodeID?, to membership: Membership,
        configuration: RingConfiguration, after ring: HashRing? = nil, isReachable: (NodeID) -> Bool = { _ in true }
    ) throws(Failure) {
        guard changes.count <= PlanToken.changeLimit, !changes.isEmpty || chooser != nil else { throw .wrongCount }
        var changed = membership
        if let chooser, !membership.choosesBalancedTables { changed.amend(chooser) { $0.chooseBalancedTables() } }
        for change in changes {
            if let refusal = changed.refusal(of: change), refusal != .notAMember {
                throw .refused(change, refusal)
            }
            guard changed.apply(change) else { throw .notAMember(change) }
        }
        let before = HashRing(
            Self.withoutReplacements(membership, changes), configuration: configuration, after: ring)
        // Risks are judged without safeguards, which would hide them by holding earlier departures back.
        let departures = Self.departures(in: changed, by: changes, to: membership)
        var unguarded = changed
        for member in departures {
            unguarded.direct(member.id) { $0.with(.unconditional) }
        }
        let after = HashRing(unguarded, configuration: configuration, after: before)
        let remaining = Safeguard(keeping: after)
        guard remaining.members > 0 else { throw .nobodyRemains }

        let reachable = after.members.map { isReachable($0.id) }
        let copies = after.partitions.map { partition in
            let replicas = after.replicas(of: partition)
            return replicas.indices.count { replicas.holds(at: $0) && reachable[Int(replicas[$0])] }
        }
        var risks = Self.risks(from: before, to: after, copies: copies)
        smallerSites = before.siteLayout.sites(shrinkingIn: after.siteLayout)
        risks[.smallerSite] = smallerSites.map(\.owners.lowerBound).min()
        let losingQuorum: Int = Self.countLosingQuorum(from: before, to: after) { after.replicas(of: $0).holderCount }

        let isRestored = before.missingCounts.allSatisfy { $0 == 0 }
        let owners: Int = Int(Safeguard(keeping: before).members)
        let holders: Int? = losingQuorum == 0 ? owners - owners / 2 : nil
        for member in departures {
            let safeguard = Self.safeguard(
                of: member, before: membership[member.id] ?? member, remaining: remaining, holders: holders,
                losesLastCopy: risks[.lastCopy] != nil, isRestored: isRestored)
            changed.direct(member.id) { $0.with(safeguard) }
        }
        if risks[.lastCopy] != nil { changed.noteLoss(from: before, to: after) }
        Self.notePredecessors(of: changes, to: membership, in: &changed)
        token = PlanToken(changes: changes, basis: Self.basis(of: membership), balancesTables: chooser != nil)
        moves = Self.moves(from: before, to: HashRing(changed, configuration: configuration, after: after))
        leastCopies = copies.min() ?? 0
        partitionsLosingQuorum = losingQuorum
        partitionsLosingLocalQuorum = Self.countLosingLocalQuorum(from: before, to: after) { _ in true }
        partitionsAtRisk = max(
            Self.countLosingQuorum(from: before, to: after) { copies[Int($0.index)] },
            Self.countLosingLocalQuorum(from: before, to: after) { reachable[Int($0)] })
        self.risks = risks
        result = changed
    }

    /// Counts the partitions that lose a holder, and of which a quorum may have a write that all `copies` lack.
    /// If there are fewer holders than owners, the missing ones may have been removed with such a write.
    private static func countLosingQuorum(from before: HashRing, to after: HashRing, copies: (PartitionID) -> Int)
        -> Int
    {
        after.partitions.count { partition in
            let had: ReplicaSet = before.replicas(of: partition)
            return after.replicas(of: partition).holderCount < had.holderCount
                && max(had.holderCount, had.ownerCount) - copies(partition) > had.ownerCount / 2
        }
    }

    /// Counts the same within each site. A copy remains only if its member `counts`.
    private static func countLosingLocalQuorum(
        from before: HashRing, to after: HashRing, counting counts: (MemberIndex) -> Bool
    ) -> Int {
        guard before.configuration.replicas > Site.leastOwners, !PlantedBug.removalIgnoresLocalWrites.isPlanted
        else { return 0 }
        let sites: [(before: Site, after: Site)] = Set(before.members.map(\.effectiveZone)).map {
            (Site(zone: $0, in: before), Site(zone: $0, in: after))
        }
        return after.partitions.count { partition in
            sites.contains { site in
                guard let owners = site.before.protectedOwnerCount(among: before.replicas(of: partition)) else {
                    return false
                }
                let had: Int = site.before.holders(among: before.replicas(of: partition)).count
                let has: [MemberIndex] = site.after.holders(among: after.replicas(of: partition))
                return has.count < had && max(had, owners) - has.count(where: counts) > owners / 2
            }
        }
    }

    /// Returns what a change of the ring breaks. `copies` has the number of reachable holders of each partition.
    private static func risks(from before: HashRing, to after: HashRing, copies: [Int]) -> [Risk: Int] {
        var risks: [Risk: Int] = [:]
        let lost = zip(after.partitions, copies).count { partition, copies in
            copies == 0 && after.replicas(of: partition).holderCount < before.replicas(of: partition).holderCount
        }
        if lost > 0 { risks[.lastCopy] = lost }
        let (had, has) = (Safeguard(keeping: before), Safeguard(keeping: after))
        if has.members < had.members { risks[.fewerCopies] = Int(has.members) }
        if has.zones < had.zones { risks[.fewerZones] = Int(has.zones) }
        return risks
    }

    /// Returns a membership without the members that the changes let take the place of others. If they are joining,
    /// they own partitions already, but not those that they are meant to have.
    private static func withoutReplacements(_ membership: Membership, _ changes: [MembershipChange]) -> Membership {
        var replacements: Set<NodeID> = []
        for case .replace(let id, let replacement, _) in changes
        where membership[id]?.directive.replacement != replacement {
            replacements.insert(replacement)
        }
        return replacements.isEmpty
            ? membership : Membership(membership.records.filter { !replacements.contains($0.id) })
    }

    private static func basis(of membership: Membership) -> UInt64 {
        var buffer = ByteBuffer()
        for member in membership.records where member.effectiveState.isInRing {
            buffer.writeNodeID(member.id)
            buffer.writeInteger(UInt8(member.effectiveState.isPlaced ? 1 : 0))
            buffer.writeInteger(member.effectiveWeight)
            buffer.writePrefixed(member.effectiveZone)
        }
        // The seats follow from these.
        for member in membership.records {
            guard let replacement = member.directive.replacement else { continue }
            buffer.writeNodeID(member.id)
            buffer.writeNodeID(replacement)
        }
        if membership.balancesTables { buffer.writeInteger(UInt8(1)) }
        return Murmur3.hash128(buffer).0
    }

    private static func moves(from before: HashRing, to after: HashRing) -> [Move] {
        struct Way: Hashable {
            var from: NodeID
            var to: NodeID
        }
        let none = PartitionSet.none(of: after.configuration.partitions)
        var sets: [Way: PartitionSet] = [:]
        for change in RingPlan(from: before, to: after)?.changes ?? [] {
            let replicas = after.replicas(of: change.partition)
            let holders = replicas.indices.filter { replicas.holds(at: $0) }
            // Holders that are not owners come last, and give the partition away.
            guard let sender = holders.first(where: { $0 >= replicas.ownerCount }) ?? holders.first else { continue }
            let holderIDs = holders.map { after.members[Int(replicas[$0])].id }
            for recipient in change.gains where !holderIDs.contains(recipient) {
                let way = Way(from: after.members[Int(replicas[sender])].id, to: recipient)
                sets[way, default: none].insert(change.partition)
            }
        }
        return sets.map { Move(from: $0.key.from, to: $0.key.to, partitionSet: $0.value) }
            .sorted { ($0.from, $0.to) < ($1.from, $1.to) }
    }
}
