extension UInt64 {
    /// Returns a hash of the number for a table with this seed. It is much faster than `Hasher`, but others can find
    /// numbers that collide: use it only for tables with a bound of a few thousand entries.
    @inlinable
    package func spread(by seed: Int) -> Int {
        let product: (high: UInt64, low: UInt64) =
            (self ^ UInt64(truncatingIfNeeded: seed)).multipliedFullWidth(by: 0x9e37_79b9_7f4a_7c15)
        return Int(truncatingIfNeeded: product.high ^ product.low)
    }
}
