extension Range<Int> {
    /// Returns the tokens to prefetch if this is the rest of a loop from 0, and a group of items begins with it.
    @inlinable
    package func prefetchGroup(_ token: (_ index: Int) -> UInt64?) -> [UInt64]? {
        guard lowerBound.isMultiple(of: ObjectStore.prefetchCount), count > 1 else { return nil }
        var tokens: [UInt64] = []
        tokens.reserveCapacity(Swift.min(count, ObjectStore.prefetchCount))
        for index in prefix(ObjectStore.prefetchCount) {
            if let token = token(index) { tokens.append(token) }
        }
        return tokens
    }
}
