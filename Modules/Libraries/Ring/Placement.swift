/// The owners of every partition.
///
/// Each partition prefers the members with the lowest bids for it (see ``Rendezvous``), within the bounds of the zones.
/// Each member accepts partitions up to its capacity (see ``Shares``), and prefers those for which it bid the least.
/// This is a many-to-many stable matching, found by deferred acceptance (Gale and Shapley 1962): a partition proposes
/// to its next best member; a full member rejects the partition for which it bid the most, and that one proposes to its
/// next member. The result is the same stable matching whatever the order of proposals, so a new member affects only
/// the chains of rejections that it starts.
///
/// O(members × partitions) for the bids, and O(members) for each proposal. There are few more proposals than owners.
struct Placement: Sendable {
    let candidates: Candidates
    let shares: Shares
    let partitions: Int
    /// The number of owners of each partition.
    let replicas: Int

    /// The bid of each member for each partition, partition by partition.
    private(set) var costs: [UInt64]
    /// The owners, `replicas` for each partition: positions among the candidates while matching, and member
    /// indices in the end.
    var owners: [MemberIndex]
    private var ownerCounts: [UInt8]
    /// For each member, the bid below which it accepts a partition.
    private var limits: [UInt64]
    /// The partitions that each member has accepted.
    private var taken: [TakenPartitions]
    /// The number of owners that the current partition has in each zone.
    private var zoneCounts: [Int]
    /// The partitions whose owners ``ShardPlacement`` has chosen.
    private(set) var shardPartitions: Set<Int> = []

    init(_ candidates: Candidates, configuration: RingConfiguration) {
        self.candidates = candidates
        partitions = configuration.partitions
        replicas = min(configuration.replicas, candidates.count)
        shares = Shares(candidates, partitions: partitions, replicas: replicas)
        costs = [UInt64](repeating: 0, count: partitions * candidates.count)
        owners = [MemberIndex](repeating: 0, count: partitions * replicas)
        ownerCounts = [UInt8](repeating: 0, count: partitions)
        limits = [UInt64](repeating: .max, count: candidates.count)
        taken = shares.capacities.map { TakenPartitions(capacity: $0) }
        zoneCounts = [Int](repeating: 0, count: candidates.zoneCount)
        guard replicas > 0 else { return }

        for partition in 0..<partitions {
            candidates.bid(for: partition, into: &costs, from: partition * candidates.count)
        }
        if candidates.balancesTables { favor(ShardPlacement(candidates, configuration: configuration)) }
        match()
        if complete() {
            relieve()
        }
        raiseLowLoads()
        orderByPreference()
        electFirst()
        for position in owners.indices {
            owners[position] = candidates.placed[Int(owners[position])]
        }
        costs = []
        taken = []
    }

    /// Returns the owners of a partition in order of preference, as indices of the ring's members.
    func owners(of partition: Int) -> ArraySlice<MemberIndex> {
        owners[(partition * replicas)..<((partition + 1) * replicas)]
    }

    /// Gives the chosen owners of shards the lowest bids. The matching then fits the other partitions around them.
    private mutating func favor(_ shards: ShardPlacement) {
        var bidders: [MemberIndex] = []
        for (partition, _) in shards.partitions {
            while Int(ownerCounts[partition]) < replicas, let member = bestBidder(for: partition, unlimited: true) {
                add(member, to: partition)
            }
            bidders += owners(of: partition)
            ownerCounts[partition] = 0
        }
        for ((partition, _), chosen) in zip(shards.partitions, shards.owners(from: bidders, costs: costs)) {
            for (rank, member) in chosen.enumerated() {
                costs[partition * candidates.count + Int(member)] = UInt64(rank)
            }
            shardPartitions.insert(partition)
        }
    }

    private mutating func match() {
        var unmatched = Array((0..<partitions).reversed())
        while let partition = unmatched.popLast() {
            while Int(ownerCounts[partition]) < replicas, let member = bestBidder(for: partition, unlimited: false) {
                add(member, to: partition)
                let cost = costs[partition * candidates.count + member]
                guard let rejected = taken[member].insert(cost: cost, partition: partition) else { continue }
                limits[member] = rejected.cost
                remove(member, from: rejected.partition)
                if rejected.partition != partition {
                    unmatched.append(rejected.partition)
                }
            }
        }
    }

    /// Assigns partitions that still lack owners to the best bidders beyond their capacity, and returns whether there
    /// were any. The numbers of copies and zones take precedence over the load limit.
    private mutating func complete() -> Bool {
        var found = false
        for partition in 0..<partitions {
            while Int(ownerCounts[partition]) < replicas, let member = bestBidder(for: partition, unlimited: true) {
                add(member, to: partition)
                found = true
            }
        }
        return found
    }

    /// Returns the member with the lowest bid among those that may be the next owner, or `nil` if there is none.
    private mutating func bestBidder(for partition: Int, unlimited: Bool) -> Int? {
        let owned = partition * replicas
        let ownerCount = Int(ownerCounts[partition])
        for zone in zoneCounts.indices {
            zoneCounts[zone] = 0
        }
        for owner in owned..<(owned + ownerCount) {
            zoneCounts[candidates.zones[Int(owners[owner])]] += 1
        }
        // The owners that are assigned already, and those that are reserved for zones below their lower bound.
        var bound = 0
        for zone in zoneCounts.indices {
            bound += max(zoneCounts[zone], shares.lower[zone])
        }
        let start = partition * candidates.count
        var best: Int?
        var bestCost = UInt64.max
        for member in 0..<candidates.count {
            let cost = costs[start + member]
            guard cost < bestCost, unlimited || cost < limits[member] else { continue }
            let zone = candidates.zones[member]
            let inZone = zoneCounts[zone]
            guard inZone < shares.upper[zone], inZone < shares.lower[zone] || bound < replicas,
                !owners[owned..<(owned + ownerCount)].contains(MemberIndex(member))
            else { continue }
            best = member
            bestCost = cost
        }
        return best
    }

    private mutating func add(_ member: Int, to partition: Int) {
        owners[partition * replicas + Int(ownerCounts[partition])] = MemberIndex(member)
        ownerCounts[partition] += 1
    }

    private mutating func remove(_ member: Int, from partition: Int) {
        let start = partition * replicas
        let last = start + Int(ownerCounts[partition]) - 1
        for position in start...last where owners[position] == MemberIndex(member) {
            owners[position] = owners[last]
        }
        ownerCounts[partition] -= 1
    }

    private mutating func orderByPreference() {
        for partition in 0..<partitions {
            let row = (partition * replicas)..<((partition + 1) * replicas)
            let start = partition * candidates.count
            owners[row].sort { (costs[start + Int($0)], $0) < (costs[start + Int($1)], $1) }
        }
    }
}
