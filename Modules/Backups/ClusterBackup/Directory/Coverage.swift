import Ring
import StateMachines

/// How many holders of each partition have a sound copy in a backup.
///
/// A majority of the holders is a read quorum: one of them has each write that a majority of the owners had
/// acknowledged before the backup began.
package struct Coverage: Equatable, Sendable {
    /// The partitions with a majority of their holders.
    package private(set) var quorum: PartitionSet
    /// The partitions with some holders, but not a majority. Acknowledged writes may be missing.
    package private(set) var minority: PartitionSet
    /// The partitions without any.
    package private(set) var missing: PartitionSet
    /// The sites without a local quorum of some partition. Writes that they have acknowledged alone may be missing.
    package let lackedSites: [String]

    /// Computes the coverage by some members of a ring. O(partitions × replicas).
    package init(of ring: HashRing, by members: Set<NodeID>) {
        lackedSites = ring.lackedSites { !members.contains($0) }
        let empty = PartitionSet.none(of: ring.configuration.partitions)
        (quorum, minority, missing) = (empty, empty, empty)
        for partition in ring.partitions {
            let holders = ring.holderIDs(of: partition)
            switch holders.count(where: members.contains) {
            case 0: missing.insert(partition)
            case let count where 2 * count > holders.count: quorum.insert(partition)
            default: minority.insert(partition)
            }
        }
    }

    /// Whether every partition has a read quorum.
    package var isComplete: Bool { quorum.isFull }
}

extension HashRing {
    func holderIDs(of partition: PartitionID) -> [NodeID] {
        let replicas = replicas(of: partition)
        return replicas.indices.filter { replicas.holds(at: $0) }.map { members[Int(replicas[$0])].id }
    }
}
