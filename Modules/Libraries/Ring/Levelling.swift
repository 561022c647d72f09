/// Passes slots from member to member, until each member's load is within a sixth of its share, or next to it.
///
/// Each step takes the cheapest chain of members (Dijkstra 1959), in which only the loads at the two ends change.
/// It brings one of them nearer to its bounds, and takes neither further from them, so the steps end.
struct Levelling {
    /// Returns what it costs to give a slot to a member, or `nil` if that is not allowed.
    typealias Price = (_ holders: [MemberIndex], _ slot: Int, _ taker: Int) -> UInt64?

    /// The member that has each slot.
    private(set) var holders: [MemberIndex]
    /// For each member, the sum of the sizes of its slots.
    private(set) var loads: [Int]
    private let sizes: [Int]
    private let bounds: [ClosedRange<Int>]

    /// The shares are in units of 2^-16.
    init(_ holders: [MemberIndex], sizes: [Int], _ shares: [UInt64]) {
        (self.holders, self.sizes) = (holders, sizes)
        loads = zip(holders, sizes).reduce(into: shares.map { _ in 0 }) { $0[Int($1.0)] += $1.1 }
        bounds = shares.map { share in
            let lower = min(share >> 16, (share - share / 6 + 0xffff) >> 16)
            return Int(lower)...Int(max((share + 0xffff) >> 16, (share + share / 6) >> 16))
        }
    }

    /// Levels the loads as far as chains can. A chain has one slot of a row, because each price assumes the others.
    mutating func run(slotsPerRow: Int, price: Price) {
        for size in Set(sizes).sorted(by: >) {
            for isRelief in [true, false] {
                while pass(size, isRelief: isRelief, slotsPerRow: slotsPerRow, price: price) {}
            }
        }
    }

    /// Moves some load from a member that has too much, or else to one that has too little. Returns whether it could.
    private mutating func pass(_ size: Int, isRelief: Bool, slotsPerRow: Int, price: Price) -> Bool {
        let members = loads.indices
        let givers = members.filter {
            loads[$0] - size >= bounds[$0].lowerBound && (!isRelief || loads[$0] > bounds[$0].upperBound)
        }
        let isEnd = members.map {
            loads[$0] + size <= bounds[$0].upperBound && (isRelief || loads[$0] < bounds[$0].lowerBound)
        }
        guard isEnd.contains(true) else { return false }
        var distances: [UInt64] = members.map { _ in .max }
        // The slot through which each member is reached.
        var arrivals: [Int?] = members.map { _ in nil }
        var open = Array(members)
        for giver in givers { distances[giver] = 0 }
        while let member = open.min(by: { distances[$0] < distances[$1] }), distances[member] < .max {
            open.removeAll { $0 == member }
            var chain: [Int] = []
            while let slot = arrivals[chain.last.map { Int(holders[$0]) } ?? member] { chain.append(slot) }
            if isEnd[member], !chain.isEmpty {
                move(chain, to: member)
                return true
            }
            for slot in holders.indices where Int(holders[slot]) == member && sizes[slot] == size {
                guard !chain.contains(where: { $0 / slotsPerRow == slot / slotsPerRow }) else { continue }
                for taker in open where distances[taker] > distances[member] {
                    guard let cost = price(holders, slot, taker), distances[member] + cost < distances[taker] else {
                        continue
                    }
                    (distances[taker], arrivals[taker]) = (distances[member] + cost, slot)
                }
            }
        }
        return false
    }

    /// Gives the first slot to a member, and each further one to the former holder of the one before.
    private mutating func move(_ slots: [Int], to member: Int) {
        var taker = member
        for slot in slots {
            loads[taker] += sizes[slot]
            taker = Int(exchange(&holders[slot], with: MemberIndex(taker)))
            loads[taker] -= sizes[slot]
        }
    }
}
