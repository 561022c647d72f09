/// Set operations in O(capacity / 64). The result has the capacity of the first operand. Partitions beyond it, in a set
/// that a peer has sent, are ignored.
extension PartitionSet {
    /// Returns the partitions that are in both sets.
    public func intersection(_ other: PartitionSet) -> PartitionSet {
        var result = self
        result.combine(with: other) { $0 & $1 }
        return result
    }

    /// Returns the partitions of this set that are not in the other one.
    public func subtracting(_ other: PartitionSet) -> PartitionSet {
        var result = self
        result.subtract(other)
        return result
    }

    /// Adds the partitions of another set.
    public mutating func formUnion(_ other: PartitionSet) {
        combine(with: other) { $0 | $1 }
    }

    /// Removes the partitions of another set.
    public mutating func subtract(_ other: PartitionSet) {
        combine(with: other) { $0 & ~$1 }
    }

    /// Returns the partitions that satisfy the condition, which is called once for each partition in the set.
    public func filtered(_ isIncluded: (PartitionID) -> Bool) -> PartitionSet {
        var result = PartitionSet.none(of: capacity)
        for partition in self where isIncluded(partition) {
            result.insert(partition)
        }
        return result
    }

    private mutating func combine(with other: PartitionSet, _ operation: (UInt64, UInt64) -> UInt64) {
        let usedBits = Self.usedBits(of: capacity)
        for index in words.indices {
            let word = index < other.words.count ? other.words[index] : 0
            words[index] = operation(words[index], word & usedBits)
        }
    }
}
