import HeapModule

extension Placement {
    /// Reduces the load of members that exceed their capacity, if chains of exchanges can: one member gives a partition
    /// to another, which gives one of its own to a third, until one has spare capacity.
    ///
    /// This is rarely needed: with unequal weights or with zones of few members, when all possible owners of a
    /// partition are full. Each search examines the partitions of at most ``searchLimit`` members, so the work is
    /// bounded. If a search finds nothing, the load limit stays exceeded.
    mutating func relieve() {
        var loads = loads
        for member in 0..<candidates.count {
            while loads[member] > shares.capacities[member], let chain = chain(from: member, loads: loads) {
                // Start at the far end, so that each exchange is applied in the state in which it was found. Stop if an
                // earlier exchange has made one impossible.
                for step in chain.reversed() {
                    guard mayExchange(step.giver, for: step.taker, in: step.partition) else { return }
                    let row = (step.partition * replicas)..<((step.partition + 1) * replicas)
                    for position in row where owners[position] == MemberIndex(step.giver) {
                        owners[position] = MemberIndex(step.taker)
                    }
                    loads[step.giver] -= 1
                    loads[step.taker] += 1
                }
            }
        }
    }

    /// Gives each member below its minimum the partitions that it has lost most narrowly, if their owners can spare
    /// them. O(owners) for each such member.
    mutating func raiseLowLoads() {
        var loads = loads
        for taker in 0..<candidates.count where loads[taker] < shares.minimums[taker] {
            var offers = Heap(
                owners.indices.lazy.map { [self] position in
                    let start = position / replicas * candidates.count
                    let (bid, winning) = (costs[start + taker], costs[start + Int(owners[position])])
                    return Offer(margin: bid - min(bid, winning), position: position)
                })
            while loads[taker] < shares.minimums[taker], let position = offers.popMin()?.position {
                let giver = Int(owners[position])
                guard loads[giver] > shares.minimums[giver], mayExchange(giver, for: taker, in: position / replicas)
                else { continue }
                owners[position] = MemberIndex(taker)
                loads[giver] -= 1
                loads[taker] += 1
            }
        }
    }

    /// The number of partitions that each member owns.
    private var loads: [Int] {
        owners.reduce(into: [Int](repeating: 0, count: candidates.count)) { $0[Int($1)] += 1 }
    }

    /// A position in ``owners``, and by how much another member's bid has missed it.
    private struct Offer: Comparable {
        let margin: UInt64
        let position: Int

        static func < (left: Offer, right: Offer) -> Bool {
            (left.margin, left.position) < (right.margin, right.position)
        }
    }

    private struct Exchange {
        let giver: Int
        let taker: Int
        let partition: Int
    }

    private static let searchLimit = 32

    /// Returns the shortest chain of exchanges from a member to one with spare capacity, by breadth-first search.
    private func chain(from member: Int, loads: [Int]) -> [Exchange]? {
        var arrivals = [Exchange?](repeating: nil, count: candidates.count)
        var queue = [member]
        var next = 0
        while next < queue.count, next < Self.searchLimit {
            let giver = queue[next]
            next += 1
            var end: Exchange?
            var endCost = UInt64.max
            for position in owners.indices where owners[position] == MemberIndex(giver) {
                let partition = position / replicas
                for taker in 0..<candidates.count where taker != member && arrivals[taker] == nil {
                    guard mayExchange(giver, for: taker, in: partition) else { continue }
                    let exchange = Exchange(giver: giver, taker: taker, partition: partition)
                    let cost = costs[partition * candidates.count + taker]
                    if loads[taker] >= shares.capacities[taker] {
                        arrivals[taker] = exchange
                        queue.append(taker)
                    } else if cost < endCost {
                        end = exchange
                        endCost = cost
                    }
                }
            }
            guard let end else { continue }
            var chain = [end]
            while let last = chain.last, let before = arrivals[last.giver] {
                chain.append(before)
            }
            return chain.reversed()
        }
        return nil
    }

    private func mayExchange(_ giver: Int, for taker: Int, in partition: Int) -> Bool {
        shares.allows(taker, for: giver, among: owners(of: partition), candidates)
            && !shardPartitions.contains(partition)
    }
}
