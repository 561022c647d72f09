import StateMachines

/// The partitions that move when one ring replaces another, so that an operator can see them in advance.
public struct RingPlan: Hashable, Sendable {
    /// A partition whose owners change.
    public struct Change: Hashable, Sendable {
        /// The partition.
        public let partition: PartitionID
        /// The members that become owners, in the new order of preference.
        public let gains: [NodeID]
        /// The members that stop being owners, in the old order of preference.
        public let losses: [NodeID]
    }

    /// The partitions that one member gains and loses.
    public struct Balance: Hashable, Sendable {
        /// The member.
        public let id: NodeID
        /// The number of partitions that it owns before the change.
        public let before: Int
        /// The number of partitions that it owns after the change.
        public let after: Int
        /// The number of partitions that are new to it, which it has to fetch.
        public let gained: Int
        /// The number of partitions that it gives away.
        public var lost: Int { before + gained - after }
    }

    /// The partitions whose owners change, in ascending order. A different order of the same owners does not count.
    public let changes: [Change]
    /// The members of both rings, in the order of their IDs.
    public let balances: [Balance]

    /// The total number of copies that move.
    public var transfers: Int { balances.reduce(0) { $0 + $1.gained } }

    /// Compares two rings. Returns `nil` if their configurations differ, because they belong to different clusters.
    public init?(from old: HashRing, to new: HashRing) {
        guard old.configuration == new.configuration else { return nil }
        var gained: [NodeID: Int] = [:]
        var changes: [Change] = []
        for partition in new.partitions {
            let before = old.ownerIDs(of: partition)
            let after = new.ownerIDs(of: partition)
            let gains = after.filter { !before.contains($0) }
            let losses = before.filter { !after.contains($0) }
            guard !gains.isEmpty || !losses.isEmpty else { continue }
            changes.append(Change(partition: partition, gains: gains, losses: losses))
            for id in gains {
                gained[id, default: 0] += 1
            }
        }
        self.changes = changes
        let ids = Set(old.members.map(\.id)).union(new.members.map(\.id)).sorted()
        balances = ids.map { id in
            Balance(
                id: id, before: old.index(of: id).map(old.ownedCount(of:)) ?? 0,
                after: new.index(of: id).map(new.ownedCount(of:)) ?? 0, gained: gained[id] ?? 0)
        }
    }
}

extension HashRing {
    /// Returns the IDs of a partition's owners in order of preference.
    public func ownerIDs(of partition: PartitionID) -> [NodeID] {
        let replicas = replicas(of: partition)
        return replicas.prefix(replicas.ownerCount).map { members[Int($0)].id }
    }
}
