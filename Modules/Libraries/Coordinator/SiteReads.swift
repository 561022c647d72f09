import Ring
import StateMachines

/// Chooses the quorums with which a copy of the cluster reads its keys, so that it has the local writes of each site.
///
/// A majority of the owners need not meet a site's local quorum. So a read asks all owners but those that have failed.
package struct SiteReads: Sendable {
    private let ring: HashRing
    /// The members that the copy does without. Never iterated.
    package var absent: Set<NodeID> = []

    package init(in ring: HashRing) { self.ring = ring }

    /// The sites whose local writes the reads so far may have missed.
    package var lackedSites: [String] { ring.lackedSites(without: absent.contains) }

    /// Whether the other members are a majority of the owners and of the holders of each partition.
    package var hasMajorities: Bool {
        ring.partitions.allSatisfy { partition in
            let replicas: ReplicaSet = ring.replicas(of: partition)
            let present: [Int] = replicas.indices.filter { !absent.contains(ring.members[Int(replicas[$0])].id) }
            return 2 * present.count { $0 < replicas.ownerCount } > replicas.ownerCount
                && 2 * present.count { replicas.holds(at: $0) } > replicas.holderCount
        }
    }

    /// Returns the options of a strict read of a key, or `nil` if a majority of its owners is as good.
    package func options(for key: ByteBuffer) -> RequestOptions? {
        let partition: PartitionID = ring.partition(of: ring.tokenSpace.token(of: key))
        guard ring.hasSites(in: partition) else { return nil }
        let replicas: ReplicaSet = ring.replicas(of: partition)
        let count: Int = replicas.ownerCount - replicas.count { absent.contains(ring.members[Int($0)].id) }
        return count > replicas.ownerCount / 2 + 1 ? RequestOptions(read: .count(UInt8(count)), sloppy: false) : nil
    }

    /// Notes that a read with these options has failed, so that the next one of its key asks fewer owners. A failure
    /// that names no further member counts against all of them. Returns `false` if the node was only busy.
    package mutating func note(_ failure: RequestFailure, of key: ByteBuffer, with failed: RequestOptions) -> Bool {
        switch failure {
        case .busy: return false
        case .unavailable(_, _, let missing, _), .timeout(_, _, let missing, _): absent.formUnion(missing.map(\.id))
        default: break
        }
        guard options(for: key) == failed else { return true }
        let partition: PartitionID = ring.partition(of: ring.tokenSpace.token(of: key))
        absent.formUnion(ring.replicas(of: partition).map { ring.members[Int($0)].id })
        return true
    }
}
