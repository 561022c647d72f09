import Hashing

/// The indices of the cells that include an item, in ascending order. Cell i includes it with a probability of
/// 1 / (1 + i/2), so the first cell has every item, and the first m have it about 2 ln m times.
@usableFromInline
struct CellIndices: Sendable {
    @usableFromInline var current = 0
    @usableFromInline var state: UInt64

    @inlinable
    init(fingerprint: UInt64) {
        state = fingerprint
    }

    /// Draws the gap to the next index by inverting its distribution (section 4.2 of the paper). IEEE 754 defines the
    /// result of each of these operations exactly, so all platforms get the same indices.
    @inlinable
    mutating func advance() {
        state &+= 0x9e37_79b9_7f4a_7c15
        let draw = Double(Int64(Murmur3.finish(state) >> 11) + 1) * 0x1p-53
        let gap = (Double(current) + 1.5) * (1 / draw.squareRoot() - 1)
        current += Int(min(gap, 0x1p40)) + 1
    }
}
