extension Placement {
    /// Moves the owner that coordinates to the front of each list. It is the best one with spare capacity, chosen by
    /// the same matching, so that no member comes first for many more partitions than others.
    mutating func electFirst() {
        var owned = [Int](repeating: 0, count: candidates.count)
        for owner in owners {
            owned[Int(owner)] += 1
        }
        var elected = Shares.firstCapacities(candidates, owned: owned, partitions: partitions)
            .map { TakenPartitions(capacity: $0) }
        var limits = [UInt64](repeating: .max, count: candidates.count)
        var positions = [Int](repeating: 0, count: partitions)
        var unmatched = Array((0..<partitions).reversed())
        while let partition = unmatched.popLast() {
            while positions[partition] < replicas {
                let member = Int(owners[partition * replicas + positions[partition]])
                let cost = costs[partition * candidates.count + member]
                guard cost < limits[member] else {
                    positions[partition] += 1
                    continue
                }
                guard let rejected = elected[member].insert(cost: cost, partition: partition) else { break }
                limits[member] = rejected.cost
                guard rejected.partition == partition else {
                    unmatched.append(rejected.partition)
                    break
                }
            }
        }
        var counts = elected.map(\.count)
        for partition in 0..<partitions {
            let start = partition * replicas
            var position = positions[partition]
            if position == replicas {
                // No owner has spare capacity: take the one that comes first the least often.
                let row = start..<(start + replicas)
                position = (row.min { counts[Int(owners[$0])] < counts[Int(owners[$1])] } ?? start) - start
                counts[Int(owners[start + position])] += 1
            }
            let first = owners[start + position]
            for place in (start..<(start + position)).reversed() {
                owners[place + 1] = owners[place]
            }
            owners[start] = first
        }
    }
}
