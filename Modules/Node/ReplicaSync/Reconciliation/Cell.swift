/// The sum of some items of a set, which the paper calls a coded symbol. It takes five bytes more than an item.
@usableFromInline package struct Cell<Item: ReconcilableItem>: Hashable, Sendable {
    /// The exclusive or of the items.
    @usableFromInline package var sum: Item
    /// The exclusive or of the upper halves of their fingerprints.
    @usableFromInline package var checksum: UInt32
    /// The number of items, modulo 256. That is enough, because a decoder only looks for differences of 1 and −1.
    @usableFromInline package var count: Int8

    /// Creates a cell, which is empty by default.
    @inlinable
    package init(sum: Item = .zero, checksum: UInt32 = 0, count: Int8 = 0) {
        self.sum = sum
        self.checksum = checksum
        self.count = count
    }

    /// Creates the cell of a single item.
    @inlinable
    init(_ item: Item, fingerprint: UInt64) {
        self.init(sum: item, checksum: UInt32(truncatingIfNeeded: fingerprint >> 32), count: 1)
    }

    @inlinable
    mutating func add(_ other: Cell) {
        self = Cell(sum: sum ^ other.sum, checksum: checksum ^ other.checksum, count: count &+ other.count)
    }

    mutating func subtract(_ other: Cell) {
        add(Cell(sum: other.sum, checksum: other.checksum, count: 0 &- other.count))
    }
}
