import StateMachines

/// The members that placement can choose, with their bids, weights and zones.
struct Candidates: Sendable {
    /// The indices in the ring of the members that can own partitions, in the order of their seats. So a replacement
    /// has the position of the member that it replaces, and wins the same ties.
    let placed: [MemberIndex]
    /// For each placed member: its bids.
    let rendezvous: [Rendezvous]
    /// For each placed member: its weight.
    let weights: [UInt64]
    /// For each placed member: its zone's number.
    let zones: [Int]
    let zoneCount: Int
    /// Whether the weights differ, and every member in the ring runs a release that corrects for that.
    let balancesWeights: Bool
    /// Whether the shards of tables are balanced on their own.
    let balancesTables: Bool
    private let bits: UInt64

    init(_ members: [Member], seats: Seats, balancesTables: Bool, configuration: RingConfiguration) {
        self.balancesTables = balancesTables
        bits = UInt64(configuration.partitionBits)
        placed = members.indices.filter { members[$0].effectiveState.isPlaced }
            .sorted { seats[members[$0].id] < seats[members[$1].id] }.map { MemberIndex($0) }
        let chosen = placed.map { members[Int($0)] }
        weights = chosen.map { UInt64($0.effectiveWeight) }
        var numbers: [String: Int] = [:]
        zones = chosen.map { member in
            let number = numbers[member.effectiveZone] ?? numbers.count
            numbers[member.effectiveZone] = number
            return number
        }
        zoneCount = numbers.count
        balancesWeights =
            weights.min() != weights.max() && members.allSatisfy { $0.supports(.balancedWeights) }
        // If each zone has owners of every partition, members compete only within their zone.
        let contests = (1...configuration.replicas).contains(zoneCount) ? zoneCount : 1
        let winners = balancesWeights ? (configuration.replicas + contests - 1) / contests : 1
        rendezvous = chosen.map { Rendezvous(seat: seats[$0.id], weight: $0.effectiveWeight, winners: winners) }
    }

    var count: Int { placed.count }

    /// Writes the bid of each placed member for a partition to `costs`, from index `start` on.
    func bid(for partition: Int, into costs: inout [UInt64], from start: Int) {
        let logarithm = FixedPointLogarithm.shared
        for (position, bidder) in rendezvous.enumerated() {
            costs[start + position] = bidder.cost(of: UInt32(partition), bits: bits, logarithm: logarithm)
        }
    }
}
