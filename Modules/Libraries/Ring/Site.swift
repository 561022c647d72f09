import StateMachines

/// The members of one zone in one ring, among which a local quorum is counted.
package struct Site: Sendable {
    /// The fewest owners with which a zone outlasts the loss of one. Transfers and removals protect the local writes of
    /// a zone that has so many. With fewer, a local read asks all holders that can have such a write.
    package static let leastOwners: Int = 3
    /// The fewest owners among which a local quorum is counted. With one, a write would be acknowledged with one copy.
    package static let leastQuorum: Int = 2

    /// For each member of the ring, whether it is in the zone.
    private let isInside: [Bool]

    /// Creates a site without members.
    package init() {
        isInside = []
    }

    package init(zone: String, in ring: HashRing) {
        isInside = ring.members.map { $0.effectiveZone == zone }
    }

    /// Creates the site of a node, which has no members if the node is not in the ring.
    package init(of node: NodeID, in ring: HashRing) {
        self = ring.index(of: node).map { Site(zone: ring.members[Int($0)].effectiveZone, in: ring) } ?? Site()
    }

    package func contains(_ member: MemberIndex) -> Bool { Int(member) < isInside.count && isInside[Int(member)] }

    /// Returns the positions of the replicas that a local quorum leaves out, as bits. There are none if the zone has
    /// fewer than ``leastQuorum`` owners of the partition: it then uses the usual majority.
    package func outsiders(among replicas: ReplicaSet) -> UInt64 {
        var (bits, owners): (UInt64, Int) = (0, 0)
        for position in replicas.indices {
            if !contains(replicas[position]) {
                bits |= 1 << UInt64(position)
            } else if position < replicas.ownerCount {
                owners += 1
            }
        }
        return owners >= Self.leastQuorum ? bits : 0
    }

    /// Returns the site's number of owners of a partition if its local writes need protection, and else `nil`.
    package func protectedOwnerCount(among replicas: ReplicaSet) -> Int? {
        let count: Int = replicas.prefix(replicas.ownerCount).count(where: contains)
        return count >= Self.leastOwners && outsiders(among: replicas) != 0 ? count : nil
    }

    /// Returns the site's holders of a partition.
    package func holders(among replicas: ReplicaSet) -> [MemberIndex] {
        replicas.indices.filter { replicas.holds(at: $0) && contains(replicas[$0]) }.map { replicas[$0] }
    }
}
