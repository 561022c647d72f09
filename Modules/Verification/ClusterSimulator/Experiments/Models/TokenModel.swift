import StateMachines

/// Small models of Dynamo's three partitioning strategies (SOSP 2007, section 6.2), for comparison. They measure how
/// unevenly a uniform load is distributed to equal members.
enum TokenModel {
    /// Returns the maximum load divided by the mean load: the average over all runs, and the standard deviation of one
    /// run.
    static func imbalance(runs: Int, seed: UInt64, _ loads: (inout SeededGenerator) -> [Double]) -> (
        mean: Double, deviation: Double
    ) {
        var generator = SeededGenerator(seed: seed)
        let imbalances = (0..<max(runs, 1)).map { _ in
            let loads = loads(&generator)
            return (loads.max() ?? 0) * Double(loads.count) / loads.reduce(0, +)
        }
        let mean = imbalances.reduce(0, +) / Double(imbalances.count)
        let squares = imbalances.reduce(0) { $0 + ($1 - mean) * ($1 - mean) }
        return (mean, (squares / Double(imbalances.count)).squareRoot())
    }

    /// Strategy 1: each member has `each` random tokens. The keys up to a token belong to the next members on the ring,
    /// in distinct zones if there are any.
    static func randomTokens(
        members: Int, each: Int, replicas: Int, zones: Int = 0, _ generator: inout SeededGenerator
    ) -> [Double] {
        let (tokens, places) = ring(members, each, &generator)
        var loads = [Double](repeating: 0, count: members)
        var previous = (places.last ?? 0) - 1
        for (index, place) in places.enumerated() {
            for member in owners(from: index, tokens, replicas, zones: zones) {
                loads[member] += place - previous
            }
            previous = place
        }
        return loads
    }

    /// Strategy 2: random tokens too, but the keys of equal partitions belong to the next members after the partition's
    /// end.
    static func equalPartitions(
        members: Int, each: Int, partitions: Int, replicas: Int, _ generator: inout SeededGenerator
    ) -> [Double] {
        let (tokens, places) = ring(members, each, &generator)
        var loads = [Double](repeating: 0, count: members)
        var index = 0
        for partition in 1...partitions {
            while index < places.count, places[index] < Double(partition) / Double(partitions) {
                index += 1
            }
            for member in owners(from: index, tokens, replicas) {
                loads[member] += 1
            }
        }
        return loads
    }

    /// Strategy 3: equal partitions are assigned evenly and in random order; the other copies go to the next members.
    static func assignedPartitions(
        members: Int, partitions: Int, replicas: Int, _ generator: inout SeededGenerator
    ) -> [Double] {
        let tokens = (0..<partitions).map { $0 % members }.shuffled(using: &generator)
        var loads = [Double](repeating: 0, count: members)
        for partition in 0..<partitions {
            for member in owners(from: partition, tokens, replicas) {
                loads[member] += 1
            }
        }
        return loads
    }

    /// Returns random positions in [0, 1) in ascending order, and the member of each.
    private static func ring(
        _ members: Int, _ each: Int, _ generator: inout SeededGenerator
    ) -> (tokens: [Int], places: [Double]) {
        var all = (0..<members * each).map { (place: generator.unit(), member: $0 % members) }
        all.sort { $0.place < $1.place }
        return (all.map(\.member), all.map(\.place))
    }

    /// Returns the next distinct members from a position on the ring.
    private static func owners(from start: Int, _ tokens: [Int], _ count: Int, zones: Int = 0) -> [Int] {
        var owners: [Int] = []
        var index = start
        while owners.count < count, index < start + tokens.count {
            let member = tokens[index % tokens.count]
            if !owners.contains(where: { zones > 0 ? $0 % zones == member % zones : $0 == member }) {
                owners.append(member)
            }
            index += 1
        }
        return owners
    }
}
