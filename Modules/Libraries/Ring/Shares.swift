/// The number of partitions that each member should own: proportional to its weight, as far as owners can still be
/// distinct and in distinct zones.
///
/// Each partition has `lower[z]` to `upper[z]` owners in zone z (``ZoneBounds``). A member owns a partition only once.
/// Within these bounds the shares are determined by water-filling: they are proportional to the weights, and what a
/// full member or zone cannot take goes to the others.
struct Shares: Sendable {
    /// For each zone: the minimum number of owners of a partition.
    let lower: [Int]
    /// For each zone: the maximum number of owners of a partition.
    let upper: [Int]
    /// For each member: its capacity in partitions, which is its share plus 5%.
    let capacities: [Int]
    /// For each member: the number of partitions that it should own at least, which is its share less 5%, or 0.
    let minimums: [Int]
    /// For each member: its share in units of 2^-16 partitions.
    let shares: [UInt64]

    /// Computes the shares. `replicas` must not exceed the number of candidates.
    init(_ candidates: Candidates, partitions: Int, replicas: Int) {
        var sizes = [Int](repeating: 0, count: candidates.zoneCount)
        for zone in candidates.zones {
            sizes[zone] += 1
        }
        let bounds: ZoneBounds = ZoneBounds(sizes: sizes, replicas: replicas)
        (lower, upper) = (bounds.lower, bounds.upper)

        let whole = UInt64(partitions) << 16
        let (lower, upper) = (lower, upper)
        func zoneTotals(at level: UInt64) -> [UInt64] {
            var totals = [UInt64](repeating: 0, count: sizes.count)
            for (member, zone) in candidates.zones.enumerated() {
                totals[zone] += Self.share(candidates.weights[member], at: level, limit: whole)
            }
            return totals.indices.map { zone in
                min(max(totals[zone], UInt64(lower[zone]) * whole), UInt64(upper[zone]) * whole)
            }
        }
        let level = Self.lowestLevel { zoneTotals(at: $0).reduce(0, +) >= UInt64(replicas) * whole }
        var shares = [UInt64](repeating: 0, count: candidates.count)
        for (zone, total) in zoneTotals(at: level).enumerated() {
            let members = candidates.zones.indices.filter { candidates.zones[$0] == zone }
            let poured = Self.pour(
                total, over: members.map { candidates.weights[$0] },
                limits: [UInt64](repeating: whole, count: members.count))
            for (member, share) in zip(members, poured) {
                shares[member] = share
            }
        }
        self.shares = shares
        let isPrecise = candidates.balancesWeights && shares.allSatisfy { $0 >= Self.preciseShare }
        capacities = shares.map { isPrecise ? Int(($0 + $0 / 20) >> 16) : Self.capacity(for: $0) }
        minimums = shares.map { isPrecise ? Int(($0 - $0 / 20 + 0xffff) >> 16) : 0 }
    }

    /// If weights differ and every share has 128 partitions, loads are kept within 5% on both sides. Smaller loads
    /// vary more by chance, and correcting them would move many other partitions with each change.
    private static let preciseShare: UInt64 = 128 << 16

    /// Returns whether `taker` may replace `giver` as an owner of a partition: the owners stay distinct, and within the
    /// bounds of the zones.
    func allows(_ taker: Int, for giver: Int, among row: ArraySlice<MemberIndex>, _ candidates: Candidates) -> Bool {
        guard row.contains(MemberIndex(giver)), !row.contains(MemberIndex(taker)) else { return false }
        let (from, to) = (candidates.zones[giver], candidates.zones[taker])
        guard from != to else { return true }
        var counts = (from: 0, to: 0)
        for owner in row {
            counts.from += candidates.zones[Int(owner)] == from ? 1 : 0
            counts.to += candidates.zones[Int(owner)] == to ? 1 : 0
        }
        return counts.from > lower[from] && counts.to < upper[to]
    }

    /// Returns for how many partitions each member may be the first owner: its share plus 5%, rounded up.
    static func firstCapacities(_ candidates: Candidates, owned: [Int], partitions: Int) -> [Int] {
        firstShares(candidates, owned: owned, partitions: partitions).map(capacity(for:))
    }

    /// Returns each member's share of the first places: proportional to its weight, and limited by what it owns.
    static func firstShares(_ candidates: Candidates, owned: [Int], partitions: Int) -> [UInt64] {
        pour(UInt64(partitions) << 16, over: candidates.weights, limits: owned.map { UInt64($0) << 16 })
    }

    /// Divides a total in proportion to the weights, without exceeding any member's limit.
    private static func pour(_ total: UInt64, over weights: [UInt64], limits: [UInt64]) -> [UInt64] {
        func shares(at level: UInt64) -> [UInt64] {
            weights.indices.map { share(weights[$0], at: level, limit: limits[$0]) }
        }
        return shares(at: lowestLevel { shares(at: $0).reduce(0, +) >= total })
    }

    /// Returns a share plus 5%, rounded up.
    private static func capacity(for share: UInt64) -> Int {
        Int((share + share / 20 + 0xffff) >> 16)
    }

    private static func share(_ weight: UInt64, at level: UInt64, limit: UInt64) -> UInt64 {
        min(limit, (level * weight) >> 16)
    }

    /// Returns the lowest water level for which a condition holds. The condition must hold for all higher levels, too.
    /// At 2^48 even a member of weight 1 has all of 2^16 partitions.
    private static func lowestLevel(_ holds: (UInt64) -> Bool) -> UInt64 {
        var low: UInt64 = 0
        var high: UInt64 = 1 << 48
        while low < high {
            let middle = (low + high) / 2
            if holds(middle) {
                high = middle
            } else {
                low = middle + 1
            }
        }
        return low
    }
}
