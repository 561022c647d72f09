/// The replicas of all partitions of a ring.
///
/// Each set is stored once. A small cluster has only a few, so that a request finds its set in the processor's caches,
/// and a listing checks its quorum only a few times.
@usableFromInline struct ReplicaSets: RandomAccessCollection, Sendable {
    @usableFromInline var distinct: [ReplicaSet] = []
    /// For each partition, the index of its set among the ``distinct`` ones.
    @usableFromInline var places: [UInt16] = []
    /// For each distinct set, the first partition that has it.
    private(set) var firstPartitions: [PartitionID] = []
    /// For each member, the partitions whose sets have it.
    private(set) var byMember: [PartitionSet]

    init(_ sets: [ReplicaSet], memberCount: Int) {
        byMember = Array(repeating: .none(of: sets.count), count: memberCount)
        var known: [UInt64: UInt16] = [:]
        places.reserveCapacity(sets.count)
        for (index, set) in sets.enumerated() {
            let partition: PartitionID = PartitionID(index: UInt32(index))
            for member in set { byMember[Int(member)].insert(partition) }
            if let place = known[set.fingerprint], distinct[Int(place)] == set {
                places.append(place)
                continue
            }
            known[set.fingerprint] = UInt16(distinct.count)
            places.append(UInt16(distinct.count))
            distinct.append(set)
            firstPartitions.append(partition)
        }
    }

    @inlinable var startIndex: Int { 0 }
    @inlinable var endIndex: Int { places.count }

    @inlinable
    subscript(partition: Int) -> ReplicaSet { distinct[Int(places[partition])] }
}
