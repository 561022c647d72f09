import CSystemMemory

extension TokenTree {
    /// Starts to load what searches for these tokens will read. O(log n) for each token.
    ///
    /// A search waits for one cache miss after another. Here each level is requested for all tokens before the first of
    /// them needs it, so the misses overlap (group prefetching; Chen, Ailamaki, Gibbons and Mowry, "Improving hash join
    /// performance through prefetching", 2004).
    func prefetch(_ tokens: [UInt64]) {
        for token in tokens { Self.prefetch(around: leaves.estimatedAddress(of: token)) }
        for token in tokens {
            var search = InterpolationSearch(for: token)
            let leaf = leaves[leaves.descend(&search)]
            Self.prefetch(around: UInt(bitPattern: entries[leaf.block] + search.estimate(among: leaf.count)))
        }
    }

    /// Starts to load the cache lines near an address.
    @inline(__always)
    static func prefetch(around address: UInt) {
        let cacheLine: UInt = 64
        for line in 0..<5 as Range<UInt> {
            toystore_prefetch(address &+ line &* cacheLine &- 2 * cacheLine)
        }
    }
}
