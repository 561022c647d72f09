import HeapModule

/// The partitions that a member has accepted, at most as many as its capacity.
struct TakenPartitions: Sendable {
    /// A partition, and what the member bid for it.
    struct Bid: Comparable {
        let cost: UInt64
        let partition: Int

        static func < (left: Bid, right: Bid) -> Bool {
            (left.cost, left.partition) < (right.cost, right.partition)
        }
    }

    private let capacity: Int
    private var bids = Heap<Bid>()

    init(capacity: Int) {
        self.capacity = capacity
        bids.reserveCapacity(capacity)
    }

    var count: Int { bids.count }

    /// Adds a partition. If that exceeds the capacity, removes and returns the one with the highest bid.
    mutating func insert(cost: UInt64, partition: Int) -> Bid? {
        let bid = Bid(cost: cost, partition: partition)
        guard bids.count == capacity else {
            bids.insert(bid)
            return nil
        }
        guard let highest = bids.max, bid < highest else { return bid }
        return bids.replaceMax(with: bid)
    }
}
