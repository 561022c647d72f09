/// A set of partitions as a bitmap, such as the partitions that a member holds.
public struct PartitionSet: Hashable, Sendable {
    /// The number of partitions in the ring, in the set or not: a power of two up to 65,536.
    public let capacity: Int
    /// Bit `i` of word `w` is partition `64 w + i`. The bits beyond the capacity are zero.
    var words: [UInt64]

    /// Returns the empty set. `partitions` must be a number that ``RingConfiguration`` accepts.
    public static func none(of partitions: Int) -> PartitionSet {
        PartitionSet(capacity: partitions, filledWith: 0)
    }

    /// Returns the set of all partitions. `partitions` must be a number that ``RingConfiguration`` accepts.
    public static func all(of partitions: Int) -> PartitionSet {
        PartitionSet(capacity: partitions, filledWith: .max)
    }

    private init(capacity: Int, filledWith word: UInt64) {
        precondition(
            RingConfiguration.partitionLimits.contains(capacity) && capacity.nonzeroBitCount == 1,
            "a ring cannot have \(capacity) partitions")
        self.capacity = capacity
        words = [UInt64](repeating: word & Self.usedBits(of: capacity), count: Swift.max(1, capacity / 64))
    }

    /// Returns the bits of each word that stand for partitions: all, unless the ring has fewer than 64 partitions.
    static func usedBits(of capacity: Int) -> UInt64 { capacity < 64 ? (1 << UInt64(capacity)) - 1 : .max }

    /// The number of partitions in the set. O(capacity / 64).
    public var count: Int { words.reduce(0) { $0 + $1.nonzeroBitCount } }

    /// Whether the set is empty.
    public var isEmpty: Bool { words.allSatisfy { $0 == 0 } }

    /// Whether the set contains all partitions.
    public var isFull: Bool { count == capacity }

    /// Returns whether the set contains a partition, which is never the case beyond the capacity.
    public func contains(_ partition: PartitionID) -> Bool {
        let index = Int(partition.index)
        return index < capacity && words[index >> 6] & Self.bit(index) != 0
    }

    /// Adds a partition. Returns `false` if it was in the set already or is beyond the capacity.
    @discardableResult
    public mutating func insert(_ partition: PartitionID) -> Bool {
        let index = Int(partition.index)
        guard index < capacity, words[index >> 6] & Self.bit(index) == 0 else { return false }
        words[index >> 6] |= Self.bit(index)
        return true
    }

    /// Removes a partition. Returns `false` if it was not in the set.
    @discardableResult
    public mutating func remove(_ partition: PartitionID) -> Bool {
        guard contains(partition) else { return false }
        words[Int(partition.index) >> 6] &= ~Self.bit(Int(partition.index))
        return true
    }

    private static func bit(_ index: Int) -> UInt64 { 1 << UInt64(index & 63) }
}

extension PartitionSet: Sequence {
    /// An iterator over the partitions in ascending order.
    public struct Iterator: IteratorProtocol {
        private let words: [UInt64]
        private var position = 0
        private var rest: UInt64

        fileprivate init(_ words: [UInt64]) {
            self.words = words
            rest = words.first ?? 0
        }

        /// Returns the next partition.
        public mutating func next() -> PartitionID? {
            while rest == 0 {
                position += 1
                guard position < words.count else { return nil }
                rest = words[position]
            }
            defer { rest &= rest - 1 }
            return PartitionID(index: UInt32(64 * position + rest.trailingZeroBitCount))
        }
    }

    /// Returns an iterator over the partitions in ascending order.
    public func makeIterator() -> Iterator { Iterator(words) }

    /// The number of partitions in the set.
    public var underestimatedCount: Int { count }
}
