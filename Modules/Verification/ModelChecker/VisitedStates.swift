import Synchronization

/// A set of states, each with the most deliveries that were left when it was found. All jobs share it.
///
/// States are compared by all of their 16 bytes, not by a hash. With its deliveries a state takes 17 bytes; the tables
/// are between 3/8 and 3/4 full.
final class VisitedStates: Sendable {
    private struct Table {
        var low: [UInt64]
        var high: [UInt64]
        /// One more than the most deliveries left; 0 for a free slot.
        var deliveries: [UInt8]
        var count = 0

        init(capacity: Int) {
            low = Array(repeating: 0, count: capacity)
            high = low
            deliveries = Array(repeating: 0, count: capacity)
        }

        /// Returns the slot of a state, or the free one where it belongs.
        func index(_ low: UInt64, _ high: UInt64, hash: UInt64) -> Int {
            let mask = deliveries.count - 1
            var index = Int(truncatingIfNeeded: hash) & mask
            while deliveries[index] != 0, self.low[index] != low || self.high[index] != high {
                index = (index + 1) & mask
            }
            return index
        }

        mutating func grow() {
            var larger = Table(capacity: deliveries.count * 2)
            for old in deliveries.indices where deliveries[old] != 0 {
                let index = larger.index(low[old], high[old], hash: VisitedStates.hash(low[old], high[old]))
                (larger.low[index], larger.high[index]) = (low[old], high[old])
                larger.deliveries[index] = deliveries[old]
            }
            larger.count = count
            self = larger
        }
    }

    private final class Shard: Sendable {
        let table = Mutex(Table(capacity: 1 << 10))
    }

    private let shards = (0..<256).map { _ in Shard() }

    private static func hash(_ low: UInt64, _ high: UInt64) -> UInt64 {
        let product = (low ^ 0x9e37_79b9_7f4a_7c15).multipliedFullWidth(by: high ^ 0xa076_1d64_78bd_642f)
        let again = (product.high ^ product.low).multipliedFullWidth(by: 0xe703_7ed1_a0b4_28db)
        return again.high ^ again.low
    }

    /// The result of an insertion.
    enum Insertion: Hashable {
        case new
        /// The state is known, but was found with fewer deliveries left.
        case again
        case known
    }

    /// Inserts a state. It need not be explored if it is known with as many deliveries left, or more.
    func insert(_ state: ModelState) -> Insertion {
        let budget = state.budget
        let low = UInt64(state.hosts.x) << 40 | UInt64(state.hosts.y) << 16 | UInt64(state.environment)
        let rest = UInt64(budget.crashes) << 6 | UInt64(budget.amnesias) << 4 | UInt64(budget.partitions) << 2
        let high = UInt64(state.hosts.z) << 40 | UInt64(state.network) << 8 | rest | UInt64(budget.fallbackTimeouts)
        let hash = Self.hash(low, high)
        return shards[Int(hash >> 56)].table.withLock { table in
            if table.count * 4 >= table.deliveries.count * 3 { table.grow() }
            let index = table.index(low, high, hash: hash)
            let known = table.deliveries[index]
            guard known <= budget.deliveries else { return .known }
            table.deliveries[index] = budget.deliveries + 1
            guard known == 0 else { return .again }
            (table.low[index], table.high[index]) = (low, high)
            table.count += 1
            return .new
        }
    }
}
