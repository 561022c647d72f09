import Ring
import StateMachines

/// Estimates how much data the moves of a plan transfer, and for how long, from the statistics of the members that
/// answered. Other members report these numbers, which can be anything.
struct MoveCosts {
    /// The seconds from the last byte until the former owners have given up their partitions: they compare their
    /// copies, and wait half a second. Measured with 100 and 500 MB. For small moves, this is half of the time.
    private static let handoverSeconds = 0.75

    let membership: Membership
    let statistics: [NodeID: NodeStatistics]

    /// Returns the size of the partitions in bytes, as their sender has counted them. If it has not, its partitions
    /// count with their average size, or with that of all members if the sender did not answer.
    func bytes(of move: MembershipPlan.Move) -> Double {
        let sender = statistics[move.from]
        if let sizes = sender?.partitionSizes, !sizes.isEmpty {
            return move.partitionSet.reduce(0) { sum, partition in
                sum + (Int(partition.index) < sizes.count ? Double(sizes[Int(partition.index)]) : 0)
            }
        }
        return averageSize(at: sender.map { [move.from: $0] } ?? statistics) * Double(move.partitions)
    }

    private func averageSize(at members: [NodeID: NodeStatistics]) -> Double {
        let held = members.keys.reduce(0) { $0 + (membership[$1]?.holdings.count ?? 0) }
        return members.values.reduce(0) { $0 + Double($1.bytes) } / Double(max(held, 1))
    }

    /// Returns how many seconds the moves take at the rates at which the members last received partitions, or `nil` if
    /// none of them has received any. Members receive in parallel, so the slowest one determines the time. A member
    /// without a rate of its own counts with the lowest of the others.
    func seconds(for moves: [MembershipPlan.Move]) -> Double? {
        let rates = statistics.compactMapValues(\.inboundRate).filter { $0.value > 0 }
        guard let lowest = rates.values.min() else { return nil }
        var received: [NodeID: Double] = [:]
        for move in moves {
            received[move.to, default: 0] += bytes(of: move)
        }
        return received.map { $0.value / Double(rates[$0.key] ?? lowest) + Self.handoverSeconds }.max() ?? 0
    }
}
