import PlantedBugs
import Ring
import StateMachines

/// The part of the cluster's state that transfers depend on: the owners and holders of each partition, and which
/// members can be reached.
///
/// It is created again when the ring or the reachability of a member changes, in O(partitions × replicas). The state
/// machines use it instead of the ring, so that a test can describe any situation in one line.
package struct TransferView: Sendable {
    /// The ID of this node.
    package let own: NodeID
    /// The epoch of the membership.
    package let epoch: RingEpoch
    /// The number of partitions.
    package let partitionCount: Int
    /// The division of the tokens into partitions.
    package let tokenSpace: TokenSpace
    /// The partitions that this node owns.
    package let owned: PartitionSet
    /// The partitions that this node holds.
    package let held: PartitionSet
    /// The partitions that this node holds but does not own, and that every owner holds. It may stop holding them once
    /// the owners have all of its entries.
    let releasable: PartitionSet
    /// The members in the ring, sorted.
    package let members: [NodeID]

    /// Whether this node's zone is one of several sites, for some partition.
    private(set) var hasSite: Bool = false
    /// The members of this node's zone, sorted.
    private var siteMembers: [NodeID] = []
    /// For each partition, ``siteOwnerCount(of:)``.
    private var siteOwnerCounts: [Int?] = []
    private let isMemberReachable: [Bool]
    private let owners: MemberLists
    private let holders: MemberLists

    /// Creates the view of node `own`. `replicas` returns the owners and holders of a partition, which have to be in
    /// `members`.
    package init(
        own: NodeID, epoch: RingEpoch, partitionCount: Int, members: [NodeID], isReachable: (NodeID) -> Bool,
        replicas: (PartitionID) -> (owners: [NodeID], holders: [NodeID])
    ) {
        let members = members.sorted()
        self.init(
            own: own, epoch: epoch, tokenSpace: TokenSpace(partitionCount: partitionCount),
            partitionCount: partitionCount, sortedMembers: members, isReachable: isReachable
        ) { partition, owners, holders in
            let lists = replicas(partition)
            owners.append(contentsOf: lists.owners.compactMap { Self.position(of: $0, in: members) })
            holders.append(contentsOf: lists.holders.compactMap { Self.position(of: $0, in: members) })
        }
    }

    /// Creates a view from replicas that are given as indices into the sorted members.
    private init(
        own: NodeID, epoch: RingEpoch, tokenSpace: TokenSpace, partitionCount: Int, sortedMembers members: [NodeID],
        isReachable: (NodeID) -> Bool,
        replicas: (_ of: PartitionID, _ owners: inout [UInt16], _ holders: inout [UInt16]) -> Void
    ) {
        self.own = own
        self.epoch = epoch
        self.partitionCount = partitionCount
        self.tokenSpace = tokenSpace
        self.members = members
        isMemberReachable = members.map { $0 == own || isReachable($0) }
        let ownPosition = Self.position(of: own, in: members)
        var owners = MemberLists(partitionCount: partitionCount)
        var holders = MemberLists(partitionCount: partitionCount)
        var owned = PartitionSet.none(of: partitionCount)
        var held = PartitionSet.none(of: partitionCount)
        var releasable = PartitionSet.none(of: partitionCount)
        for index in 0..<UInt32(partitionCount) {
            let partition = PartitionID(index: index)
            replicas(partition, &owners.positions, &holders.positions)
            let (ownerList, holderList) = (owners.endList(), holders.endList())
            guard let ownPosition else { continue }
            let isOwner = ownerList.contains(ownPosition)
            if isOwner {
                owned.insert(partition)
            }
            if holderList.contains(ownPosition) {
                held.insert(partition)
                if !isOwner, Self.isHeld(holderList, byEvery: ownerList) {
                    releasable.insert(partition)
                }
            }
        }
        self.owners = owners
        self.holders = holders
        self.owned = owned
        self.held = held
        self.releasable = releasable
    }

    /// Returns the owners of a partition in the order of preference, or none if the ring does not have the partition.
    package func owners(of partition: PartitionID) -> [NodeID] {
        owners[partition].map { members[Int($0)] }
    }

    /// Returns the holders of a partition in the order of their IDs, or none if the ring does not have the partition.
    package func holders(of partition: PartitionID) -> [NodeID] {
        holders[partition].map { members[Int($0)] }
    }

    /// Returns whether a node owns a partition.
    package func isOwner(_ node: NodeID, of partition: PartitionID) -> Bool {
        guard let position = Self.position(of: node, in: members) else { return false }
        return owners.contains(position, for: partition)
    }

    /// Returns whether a node owns all of some partitions. O(partitions).
    func isOwner(_ node: NodeID, ofAll partitions: PartitionSet) -> Bool {
        guard let position = Self.position(of: node, in: members) else { return false }
        return partitions.allSatisfy { owners.contains(position, for: $0) }
    }

    /// Returns the partitions that both this node and another own and hold. O(partitions).
    package func partitions(sharedWith node: NodeID) -> PartitionSet {
        guard let position = Self.position(of: node, in: members) else { return .none(of: partitionCount) }
        return owned.intersection(held).filtered { owners[$0].contains(position) && holders[$0].contains(position) }
    }

    /// Returns whether a node owns or holds a partition.
    func isOwnerOrHolder(_ node: NodeID, of partition: PartitionID) -> Bool {
        guard let position = Self.position(of: node, in: members) else { return false }
        return owners[partition].contains(position) || holders[partition].contains(position)
    }

    /// Returns whether a node owns a partition and can be reached.
    func isReachableOwner(_ node: NodeID, of partition: PartitionID) -> Bool {
        isReachable(node) && isOwner(node, of: partition)
    }

    /// Returns whether every owner of a partition holds it. Returns `false` if it has no owners.
    package func isHeldByEveryOwner(_ partition: PartitionID) -> Bool {
        Self.isHeld(holders[partition], byEvery: owners[partition])
    }

    private static func isHeld(_ holders: ArraySlice<UInt16>, byEvery owners: ArraySlice<UInt16>) -> Bool {
        !owners.isEmpty && owners.allSatisfy { holders.contains($0) }
    }

    /// Returns whether a node is in the ring.
    package func isMember(_ node: NodeID) -> Bool {
        Self.position(of: node, in: members) != nil
    }

    /// Returns whether a node is in the ring and can be reached. This node counts as reachable.
    package func isReachable(_ node: NodeID) -> Bool {
        Self.position(of: node, in: members).map { isMemberReachable[Int($0)] } ?? false
    }

    /// Returns whether a member is in this node's zone.
    func isInSite(_ node: NodeID) -> Bool { Self.position(of: node, in: siteMembers) != nil }

    /// Returns whether a member is at another site than this node, so that a copy for it crosses a link between them.
    package func isDistant(_ node: NodeID) -> Bool {
        hasSite && !isInSite(node) && isMember(node) && !PlantedBug.sitesCatchUpSeparately.isPlanted
    }

    /// Returns the number of a partition's owners in this node's zone, or `nil` unless that is one of several sites.
    func siteOwnerCount(of partition: PartitionID) -> Int? {
        Int(partition.index) < siteOwnerCounts.count ? siteOwnerCounts[Int(partition.index)] : nil
    }

    /// Returns the holders that cannot be reached, if the others are too few for a claim of the partition.
    package func awaitedHolders(of partition: PartitionID) -> [NodeID] {
        func awaited(among holders: [NodeID], owners: Int) -> [NodeID] {
            let silent: [NodeID] = holders.filter { !isReachable($0) }
            let needed: Int = InboundTransfer.requiredCopies(owners: owners, holders: holders.count)
            return holders.count - silent.count < needed ? silent : []
        }
        let all: [NodeID] = holders(of: partition)
        return awaited(among: all, owners: owners[partition].count)
            + (siteOwnerCount(of: partition).map { awaited(among: all.filter(isInSite), owners: $0) } ?? [])
    }

    private static func position(of node: NodeID, in members: [NodeID]) -> UInt16? {
        var low = 0
        var high = members.count
        while low < high {
            let middle = (low + high) / 2
            if members[middle] < node {
                low = middle + 1
            } else {
                high = middle
            }
        }
        return low < members.count && members[low] == node ? UInt16(low) : nil
    }
}

extension TransferView {
    /// Creates the view of node `own` from a ring.
    package init(ring: HashRing, own: NodeID, isReachable: (NodeID) -> Bool) {
        // `ring.members` is sorted by ID.
        self.init(
            own: own, epoch: ring.epoch, tokenSpace: ring.tokenSpace, partitionCount: ring.configuration.partitions,
            sortedMembers: ring.members.map(\.id), isReachable: isReachable
        ) { partition, owners, holders in
            let replicas = ring.replicas(of: partition)
            let start = holders.count
            for position in 0..<replicas.count {
                if position < replicas.ownerCount {
                    owners.append(replicas[position])
                }
                if replicas.holds(at: position) {
                    holders.append(replicas[position])
                }
            }
            holders[start...].sort()
        }
        let site: Site = Site(of: own, in: ring)
        siteMembers = ring.members.indices.filter { site.contains(MemberIndex($0)) }.map { ring.members[$0].id }
        if ring.configuration.replicas > Site.leastOwners, siteMembers.count < members.count {
            siteOwnerCounts = ring.partitions.map { site.protectedOwnerCount(among: ring.replicas(of: $0)) }
            hasSite = siteOwnerCounts.contains { $0 != nil }
        }
    }
}

/// A short list of members for each partition, in one array.
private struct MemberLists: Sendable {
    private var starts: [UInt32] = [0]
    /// The elements of all lists, and those appended for the next one.
    var positions: [UInt16] = []

    init(partitionCount: Int) {
        starts.reserveCapacity(partitionCount + 1)
    }

    /// Ends the current list, and returns it.
    mutating func endList() -> ArraySlice<UInt16> {
        let start = Int(starts[starts.count - 1])
        starts.append(UInt32(positions.count))
        return positions[start...]
    }

    /// Returns whether the list of a partition has a member. Unlike the subscript, this creates no slice.
    func contains(_ position: UInt16, for partition: PartitionID) -> Bool {
        let index = Int(partition.index)
        return index + 1 < starts.count
            && (starts[index]..<starts[index + 1]).contains { positions[Int($0)] == position }
    }

    subscript(partition: PartitionID) -> ArraySlice<UInt16> {
        let index = Int(partition.index)
        guard index + 1 < starts.count else { return [] }
        return positions[Int(starts[index])..<Int(starts[index + 1])]
    }
}
