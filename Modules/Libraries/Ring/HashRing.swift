import Hashing
import StateMachines

/// The owners, holders and fallbacks of each partition: a pure function of a membership.
///
/// The same membership gives the same ring on every node, whatever the order in which its records arrived. So members
/// agree without a coordinator once their gossip has converged. A ring is immutable: a change of the membership creates
/// a new one, in O(members × partitions).
public final class HashRing: Sendable {
    /// The parameters that were fixed when the cluster was created.
    public let configuration: RingConfiguration
    /// The epoch of the membership that the ring was created from.
    public let epoch: RingEpoch
    /// The members in the ring (waiting, joining, up or leaving) in the order of their IDs. The index of a member is
    /// its ``MemberIndex``.
    public let members: [Member]
    package let role: ClusterRole
    /// The partitions whose last copies were given up, until an operator accepts that; `nil` if there are none.
    package let lostPartitions: PartitionSet?
    package let siteLayout: SiteLayout

    @usableFromInline let replicaSets: ReplicaSets
    /// The division of the tokens into partitions.
    public let tokenSpace: TokenSpace
    let candidates: Candidates
    private let seats: Seats
    private let placement: Placement
    private let ownedCounts: [Int]

    /// Creates the ring of a membership. If there are fewer members than replicas, every member owns every partition.
    /// Holdings for another number of partitions are ignored.
    ///
    /// - Parameter previous: Any ring. If it places the same members with the same seats, weights and zones, as nearly
    ///   always while partitions move, its owners are reused instead of computed again.
    public init(_ membership: Membership, configuration: RingConfiguration, after previous: HashRing? = nil) {
        self.configuration = configuration
        epoch = membership.epoch
        role = membership.role
        lostPartitions = membership.lostPartitions(of: configuration.partitions)
        tokenSpace = configuration.tokenSpace
        let members = membership.records.filter { $0.effectiveState.isInRing }
        self.members = members
        siteLayout = SiteLayout(members, replicas: configuration.replicas)
        seats = Seats(membership.records)
        let balancesTables: Bool = membership.balancesTables
        if let previous, previous.configuration == configuration, previous.seats == seats,
            previous.candidates.balancesTables == balancesTables, Self.areAlikeToPlacement(members, previous.members)
        {
            candidates = previous.candidates
            placement = previous.placement
        } else {
            candidates = Candidates(members, seats: seats, balancesTables: balancesTables, configuration: configuration)
            placement = Placement(candidates, configuration: configuration)
        }
        (replicaSets, ownedCounts) = Self.replicaSets(members, placement, configuration)
    }

    /// Returns whether placement is the same for two lists of members with the same seats: all else that
    /// ``Candidates`` are made from is equal.
    private static func areAlikeToPlacement(_ left: [Member], _ right: [Member]) -> Bool {
        left.elementsEqual(right) { left, right in
            left.id == right.id && left.effectiveState.isPlaced == right.effectiveState.isPlaced
                && left.effectiveWeight == right.effectiveWeight && left.effectiveZone == right.effectiveZone
                && left.softwareVersion == right.softwareVersion
        }
    }

    /// Returns the partition of a token.
    @inlinable
    public func partition(of token: Token) -> PartitionID {
        tokenSpace.partition(of: token.value)
    }

    /// Returns the owners and holders of a partition, or an empty set if the partition does not exist. O(1),
    /// without allocation.
    @inlinable
    public func replicas(of partition: PartitionID) -> ReplicaSet {
        let index = Int(partition.index)
        return index < replicaSets.count ? replicaSets[index] : .empty
    }

    /// The partitions whose owners and holders no earlier partition has, in ascending order.
    package var distinctPartitions: [PartitionID] { replicaSets.firstPartitions }

    /// Returns the partitions that a member owns or holds. O(1).
    package func partitions(replicatedBy member: MemberIndex) -> PartitionSet { replicaSets.byMember[Int(member)] }

    /// Returns the tokens of a partition.
    public func tokens(of partition: PartitionID) -> ClosedRange<UInt64> {
        tokenSpace.tokens(of: partition)
    }

    /// Returns the index of a member in this ring, or `nil` if it is not in the ring. O(log n).
    public func index(of id: NodeID) -> MemberIndex? {
        var low = 0
        var high = members.count
        while low < high {
            let middle = (low + high) / 2
            if members[middle].id < id {
                low = middle + 1
            } else {
                high = middle
            }
        }
        return low < members.count && members[low].id == id ? MemberIndex(low) : nil
    }

    package var balancesTables: Bool { candidates.balancesTables }

    /// Returns the seat of a member that owns partitions: its own ID, or that of the first member in its place.
    package func seat(of id: NodeID) -> NodeID { seats[id] }

    /// Returns the number of partitions that a member owns, or 0 if the index does not exist.
    public func ownedCount(of member: MemberIndex) -> Int {
        Int(member) < ownedCounts.count ? ownedCounts[Int(member)] : 0
    }

    /// For each member, the number of partitions that it owns but does not hold. O(partitions × replicas).
    public var missingCounts: [Int] {
        var counts = [Int](repeating: 0, count: members.count)
        for replicas in replicaSets {
            for position in 0..<replicas.ownerCount where !replicas.holds(at: position) {
                counts[Int(replicas[position])] += 1
            }
        }
        return counts
    }

    /// Returns the partitions that a member owns, in ascending order. O(partitions).
    public func partitions(ownedBy member: MemberIndex) -> [PartitionID] {
        replicaSets.indices.lazy.filter { self.replicaSets[$0].isOwner(member) }.map { PartitionID(index: UInt32($0)) }
    }

    /// All partitions, in ascending order.
    public var partitions: some Sequence<PartitionID> {
        (0..<UInt32(configuration.partitions)).lazy.map { PartitionID(index: $0) }
    }

    private static func replicaSets(
        _ members: [Member], _ placement: Placement, _ configuration: RingConfiguration
    ) -> (ReplicaSets, [Int]) {
        var ownedCounts = [Int](repeating: 0, count: members.count)
        var sets: [ReplicaSet] = []
        sets.reserveCapacity(configuration.partitions)
        let holders = Holders(members, partitions: configuration.partitions)
        // The input of the fingerprint's hash.
        var words: [UInt64] = []
        func appendID(_ id: NodeID) {
            words.append(id.high.bigEndian)
            words.append(id.low.bigEndian)
        }
        var list: [MemberIndex] = []
        for partition in 0..<configuration.partitions {
            list.removeAll(keepingCapacity: true)
            list.append(contentsOf: placement.owners(of: partition))
            for owner in list {
                ownedCounts[Int(owner)] += 1
            }
            let ownerCount = list.count
            words.removeAll(keepingCapacity: true)
            words.append(UInt64(ownerCount).bigEndian)
            for owner in list {
                appendID(members[Int(owner)].id)
            }
            var mask: UInt64 = 0
            for holder in holders[partition] {
                if let position = list[..<ownerCount].firstIndex(of: holder) {
                    mask |= 1 << UInt64(position)
                } else if list.count < ReplicaSet.limit {
                    mask |= 1 << UInt64(list.count)
                    list.append(holder)
                } else {
                    continue
                }
                appendID(members[Int(holder)].id)
            }
            let fingerprint = words.withUnsafeBytes { Murmur3.hash128($0).0 }
            sets.append(
                ReplicaSet(members: list, ownerCount: ownerCount, holdsMask: mask, fingerprint: fingerprint))
        }
        return (ReplicaSets(sets, memberCount: members.count), ownedCounts)
    }
}
