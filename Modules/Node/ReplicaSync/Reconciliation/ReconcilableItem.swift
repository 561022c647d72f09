import Hashing

/// An element of a set that can be reconciled: a fixed number of bits.
@usableFromInline package protocol ReconcilableItem: Hashable, Sendable {
    /// The item whose bits are all zero. It can be an element like any other.
    static var zero: Self { get }

    /// Returns the bitwise exclusive or of two items.
    static func ^ (left: Self, right: Self) -> Self

    /// Returns a well-mixed hash of all bits and the seed, which is the same in every process. It must not be linear
    /// under exclusive or, as a CRC is.
    func fingerprint(seed: UInt64) -> UInt64
}

extension UInt64: ReconcilableItem {
    /// Returns a hash of the number and the seed. For an item of several words, pass each result as the next seed.
    @inlinable
    package func fingerprint(seed: UInt64) -> UInt64 {
        Murmur3.finish(Murmur3.finish(seed &+ 0x9e37_79b9_7f4a_7c15) ^ self)
    }
}
