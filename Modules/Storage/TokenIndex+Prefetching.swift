import CSystemMemory

extension TokenIndex {
    /// The number of records below which the index stays in the processor's caches.
    static let cachedRecordLimit = 1 << 15
    /// How many tokens to prefetch together. With this many, the first have arrived when the last are requested.
    static let prefetchCount = 32

    /// Starts to load what searches for these tokens will read. O(log n) for each token.
    ///
    /// A search waits for one cache miss after another. Here each level is requested for all tokens before the first of
    /// them needs it, so the misses overlap (group prefetching; Chen, Ailamaki, Gibbons and Mowry, "Improving hash join
    /// performance through prefetching", 2004).
    func prefetch(_ tokens: [UInt64]) {
        guard usage.records >= Self.cachedRecordLimit else { return }
        for token in tokens {
            var search = InterpolationSearch(for: token)
            let branch = search.descend(among: branches.count) { branches[$0].first }
            ArrayAddress(branches[branch].leaves).prefetch(around: search.estimate(among: branches[branch].count))
        }
        for token in tokens {
            var search = InterpolationSearch(for: token)
            let branch = search.descend(among: branches.count) { branches[$0].first }
            let leaf = search.descend(among: branches[branch].count) { branches[branch].leaves[$0].first }
            let entry = search.estimate(among: branches[branch].leaves[leaf].count)
            ArrayAddress(branches[branch].leaves[leaf].entries).prefetch(around: entry)
        }
    }
}

/// The address of an array's storage. `withUnsafeBufferPointer` would retain the storage, and so wait for the very miss
/// that a prefetch should hide. If the layout of arrays changes, only the speed suffers.
private struct ArrayAddress<Element> {
    private let address: UInt

    @inline(__always)
    init(_ array: [Element]) {
        address = unsafeBitCast(array, to: UInt.self)
    }

    /// Starts to load the count, which is in the header, and the elements near an estimated index.
    @inline(__always)
    func prefetch(around index: Int) {
        let (countOffset, headerSize, cacheLine): (UInt, UInt, UInt) = (16, 32, 64)
        let element = address &+ headerSize &+ UInt(index * MemoryLayout<Element>.stride)
        toystore_prefetch(address &+ countOffset)
        for line in 0..<5 as Range<UInt> {
            toystore_prefetch(element &+ line &* cacheLine &- 2 * cacheLine)
        }
    }
}
