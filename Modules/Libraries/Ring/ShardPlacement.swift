import Hashing
import StateMachines

/// The owners of the partitions that have the shards of tables.
///
/// All tables share 64 shards. Chance spreads so few unevenly, however even the numbers of partitions are. So their
/// partitions go to the lowest bidders first, and are then levelled: once for the owners, and once for the first
/// owners, which run the shards.
package struct ShardPlacement {
    /// The top bits of the tokens of each shard. They follow from the names of the groups, which stored data fixes.
    package static let places: [UInt64] = (0..<64).map {
        Murmur3.hash128(ByteBuffer(string: "tables/\($0)")).0 & (0xffff << 48)
    }

    /// The partitions in ascending order, each with the number of its shards.
    let partitions: [(index: Int, shards: Int)]
    private let candidates: Candidates
    private let replicas: Int

    init(_ candidates: Candidates, configuration: RingConfiguration) {
        let indices = Self.places.map { Int(configuration.tokenSpace.partition(of: $0).index) }
        partitions = Set(indices).sorted().map { index in (index, indices.count { $0 == index }) }
        self.candidates = candidates
        replicas = min(configuration.replicas, candidates.count)
    }

    /// Returns the owners of each of the ``partitions``, with the first one at the front.
    ///
    /// - Parameters:
    ///   - bidders: The lowest bidders for each, within the bounds of the zones.
    ///   - costs: The bid of each member for each partition of the ring.
    func owners(from bidders: [MemberIndex], costs: [UInt64]) -> [ArraySlice<MemberIndex>] {
        let shares = Shares(candidates, partitions: Self.places.count, replicas: replicas)
        var copies = Levelling(bidders, sizes: bidders.indices.map { partitions[$0 / replicas].shards }, shares.shares)
        copies.run(slotsPerRow: replicas) { owners, slot, taker in
            let giver = Int(owners[slot])
            return shares.allows(taker, for: giver, among: owners[row(slot / replicas)], candidates)
                ? margin(of: taker, over: giver, for: slot / replicas, costs) : nil
        }
        var owners = copies.holders
        for number in partitions.indices {
            let start = partitions[number].index * candidates.count
            owners[row(number)].sort { (costs[start + Int($0)], $0) < (costs[start + Int($1)], $1) }
        }
        var firsts = Levelling(
            partitions.indices.map { owners[$0 * replicas] }, sizes: partitions.map(\.shards),
            Shares.firstShares(candidates, owned: copies.loads, partitions: Self.places.count))
        firsts.run(slotsPerRow: 1) { firsts, slot, taker in
            owners[row(slot)].contains(MemberIndex(taker))
                ? margin(of: taker, over: Int(firsts[slot]), for: slot, costs) : nil
        }
        return firsts.holders.enumerated().map { number, first in
            [first] + owners[row(number)].filter { $0 != first }
        }
    }

    private func row(_ number: Int) -> Range<Int> { (number * replicas)..<((number + 1) * replicas) }

    /// Returns by how much one member's bid has missed another's, scaled down so that sums do not overflow.
    private func margin(of taker: Int, over giver: Int, for number: Int, _ costs: [UInt64]) -> UInt64 {
        let start = partitions[number].index * candidates.count
        let bid = costs[start + taker]
        return (bid - min(bid, costs[start + giver])) >> 12 + 1
    }
}
