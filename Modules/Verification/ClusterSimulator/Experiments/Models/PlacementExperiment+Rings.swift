import Ring
import StateMachines

/// The balance of production rings, and the copies that move when they change: the tables on the page of `Ring`.
extension PlacementExperiment {
    /// The worst balance of several rings, and their mean movement.
    struct Movement {
        /// The most partitions that a member owns, divided by the mean.
        var balance: Double = 0
        /// The same for the partitions of which it is the first owner.
        var firstBalance: Double = 0
        /// The copies that move for each one that has to, when a member joins.
        var join: Double = 0
        /// The same when one leaves.
        var leave: Double = 0
        /// The number of partitions whose owners are in fewer zones than they could be.
        var brokenZones: Int = 0
    }

    /// The number of production rings for each result, each with other identities.
    static let rings: UInt64 = 5

    /// Adds the balance and the movement for clusters of several sizes.
    static func addSizes(_ seed: UInt64, to report: inout ExperimentReport) {
        var table: [[String]] = [
            ["members", "zones", "owners, Q=1024", "first", "moves", "owners, Q=4096", "first", "moves"]
        ]
        for count in [3, 5, 8, 16, 32, 64, 100, 256] {
            for zones in [1, 3] where zones < count {
                var cells: [String] = ["\(count)", "\(zones)"]
                for partitions in [1024, 4096] {
                    let ours: Movement = movement(members: count, zones: zones, partitions: partitions, seed: seed)
                    cells.append(ExperimentReport.text(ours.balance, 2))
                    cells.append(ExperimentReport.text(ours.firstBalance, 2))
                    cells.append("\(ExperimentReport.text(ours.join, 2)) / \(ExperimentReport.text(ours.leave, 2))")
                    report.require(
                        ours.brokenZones == 0,
                        "\(count) members, Q=\(partitions): \(ours.brokenZones) partitions have owners in too few zones"
                    )
                }
                table.append(cells)
            }
        }
        report.table(table)
    }

    /// Adds how well shares follow the weights 1, 2 and 4, and what moves if a weight of 1 becomes 2, at the worst.
    static func addWeights(_ seed: UInt64, to report: inout ExperimentReport) {
        var table: [[String]] = [["members with weights", "zones", "Q", "least share", "greatest share", "moves"]]
        let shapes: [(Int, Int, Int)] = [
            (9, 1, 1024), (9, 3, 1024), (18, 1, 1024), (18, 3, 1024), (18, 1, 4096), (18, 3, 4096),
        ]
        for (count, zones, partitions) in shapes {
            guard let configuration = RingConfiguration(partitions: partitions) else { continue }
            var shares: [Double] = []
            var moves: Double = 0
            for seed in seed..<seed + rings {
                var members: [Member] = Self.members(count, zones: zones, seed: seed)
                for index in members.indices {
                    members[index].weight = UInt32(100) << (3 * index / count)
                }
                let before: HashRing = HashRing(Membership(members), configuration: configuration)
                members[0].weight *= 2
                let after: HashRing = HashRing(Membership(members), configuration: configuration)
                let totalWeight: Double = before.members.reduce(0) { $0 + Double($1.weight) }
                let perWeight: Double = Double(partitions * configuration.replicas) / totalWeight
                var necessary: Int = 0
                for index in before.members.indices {
                    let owned: Int = before.ownedCount(of: MemberIndex(index))
                    shares.append(Double(owned) / (perWeight * Double(before.members[index].weight)))
                    necessary += max(after.ownedCount(of: MemberIndex(index)) - owned, 0)
                }
                let transfers: Int = RingPlan(from: before, to: after)?.transfers ?? 0
                moves = max(moves, Double(transfers) / Double(max(necessary, 1)))
            }
            let figures: [Double] = [shares.min() ?? 0, shares.max() ?? 0, moves]
            let names: [String] = ["\(count)", "\(zones)", "\(partitions)"]
            table.append(names + figures.map { ExperimentReport.text($0, 2) })
        }
        report.table(table)
    }

    /// Measures rings of at least three members, and the same rings with one member more and one fewer.
    static func movement(members count: Int, zones: Int, partitions: Int, seed: UInt64) -> Movement {
        guard let configuration = RingConfiguration(partitions: partitions) else {
            return Movement(balance: .nan, firstBalance: .nan, join: .nan, leave: .nan)
        }
        var result: Movement = Movement()
        for seed in seed..<seed + rings {
            let members: [Member] = Self.members(count + 1, zones: zones, seed: seed)
            let ring: HashRing = HashRing(Membership(members.dropLast()), configuration: configuration)
            let larger: HashRing = HashRing(Membership(members), configuration: configuration)
            let smaller: HashRing = HashRing(Membership(members.dropLast(2)), configuration: configuration)
            result.join += excess(from: ring, to: larger, of: members[count]) / Double(rings)
            result.leave += excess(from: ring, to: smaller, of: members[count - 1]) / Double(rings)
            var firsts: [Int] = Array(repeating: 0, count: count)
            for partition in ring.partitions {
                let owners: [Int] = ring.replicas(of: partition).prefix(3).map { Int($0) }
                firsts[owners[0]] += 1
                let zoneCount: Int = Set(owners.map { ring.members[$0].zone }).count
                if zoneCount < min(zones, 3) { result.brokenZones += 1 }
            }
            let mostFirsts: Int = firsts.max() ?? 0
            result.firstBalance = max(result.firstBalance, Double(mostFirsts * count) / Double(partitions))
            result.balance = max(result.balance, imbalance(of: ring))
        }
        return result
    }

    static func imbalance(of ring: HashRing) -> Double {
        let owned: [Double] = ring.members.indices.map { Double(ring.ownedCount(of: MemberIndex($0))) }
        return (owned.max() ?? 0) * Double(owned.count) / owned.reduce(0, +)
    }

    /// Returns how many copies move for each one that has to: those of the member that joins or leaves. If fewer
    /// members than replicas remain, none has to.
    private static func excess(from old: HashRing, to new: HashRing, of member: Member) -> Double {
        guard let plan = RingPlan(from: old, to: new) else { return .nan }
        guard new.members.count >= new.configuration.replicas else { return plan.transfers == 0 ? 1 : .nan }
        let owned: [Int] = [old, new].map { ring in ring.index(of: member.id).map(ring.ownedCount(of:)) ?? 0 }
        return Double(plan.transfers) / Double(max(owned[0] + owned[1], 1))
    }

    static func members(_ count: Int, zones: Int, seed: UInt64) -> [Member] {
        var generator: SeededGenerator = SeededGenerator(seed: seed)
        return (0..<count).map { number in
            Member(
                id: NodeID(from: &generator), name: "node \(number)", host: "127.0.0.1", port: 7400,
                zone: "zone \(number % zones)", state: .up, holdings: .none(of: 1))
        }
    }
}
