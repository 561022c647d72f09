/// Computes a range of the endless sequence of cells that encodes a set.
///
/// It does not keep the items, so its memory depends only on the number of cells. The order of the items does not
/// matter.
@usableFromInline package struct CellEncoder<Item: ReconcilableItem>: Sendable {
    @usableFromInline var storage: [Cell<Item>]
    @usableFromInline let range: Range<Int>
    @usableFromInline let seed: UInt64

    /// Creates an encoder of the empty set, for a range of indices from 0 to 2^40. Both sides and the decoder need the
    /// same seed. A fresh one for each comparison keeps bad luck from repeating.
    package init(cells range: Range<Int>, seed: UInt64) {
        storage = [Cell<Item>](repeating: Cell(), count: range.count)
        self.range = range
        self.seed = seed
    }

    /// The cells of the items that were inserted.
    package var cells: [Cell<Item>] { storage }

    /// Adds an item that is not in the set yet. O(log of the range's upper bound).
    @inlinable
    package mutating func insert(_ item: Item) {
        let fingerprint = item.fingerprint(seed: seed)
        let cell = Cell(item, fingerprint: fingerprint)
        var indices = CellIndices(fingerprint: fingerprint)
        while indices.current < range.upperBound {
            if indices.current >= range.lowerBound { storage[indices.current - range.lowerBound].add(cell) }
            indices.advance()
        }
    }
}
