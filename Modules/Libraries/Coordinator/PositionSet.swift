/// A set of replicas of one request, by their positions from 0 to 63, in one 64-bit integer.
///
/// Counting a quorum then takes a few instructions, and allocates nothing.
@frozen
public struct PositionSet: Hashable, Sendable {
    /// The members of the set: bit i is set if position i is in the set.
    public var bits: UInt64

    /// The maximum number of replicas of a request, fallbacks included.
    public static let capacity = 64

    /// Creates the set with these bits.
    @inlinable
    public init(bits: UInt64 = 0) {
        self.bits = bits
    }

    /// Creates the set of the positions 0 ..< `count`; `count` is at most 64.
    @inlinable
    public init(first count: Int) {
        bits = count >= 64 ? .max : (1 << UInt64(count)) - 1
    }

    /// Creates the set of one position.
    @inlinable
    public init(_ position: Int) {
        bits = 1 << UInt64(position)
    }

    /// The number of positions in the set.
    @inlinable
    public var count: Int { bits.nonzeroBitCount }

    /// Whether the set is empty.
    @inlinable
    public var isEmpty: Bool { bits == 0 }

    /// The lowest position, or `nil` if the set is empty.
    @inlinable
    public var first: Int? { bits == 0 ? nil : bits.trailingZeroBitCount }

    /// Returns whether the position is in the set; `false` if it is not a valid position.
    @inlinable
    public func contains(_ position: Int) -> Bool {
        position >= 0 && position < Self.capacity && bits & (1 << UInt64(position)) != 0
    }

    /// Adds a position.
    @inlinable
    public mutating func insert(_ position: Int) {
        bits |= 1 << UInt64(position)
    }

    /// Removes a position.
    @inlinable
    public mutating func remove(_ position: Int) {
        bits &= ~(1 << UInt64(position))
    }

    /// Removes and returns the lowest position.
    @inlinable
    public mutating func popFirst() -> Int? {
        guard let first else { return nil }
        bits &= bits - 1
        return first
    }

    /// Returns the union.
    @inlinable
    public static func | (left: PositionSet, right: PositionSet) -> PositionSet {
        PositionSet(bits: left.bits | right.bits)
    }

    /// Returns the intersection.
    @inlinable
    public static func & (left: PositionSet, right: PositionSet) -> PositionSet {
        PositionSet(bits: left.bits & right.bits)
    }

    /// Returns the positions that are only in the left set.
    @inlinable
    public static func - (left: PositionSet, right: PositionSet) -> PositionSet {
        PositionSet(bits: left.bits & ~right.bits)
    }
}

extension PositionSet: Sequence {
    /// An iterator over the positions in ascending order.
    @frozen
    public struct Iterator: IteratorProtocol {
        @usableFromInline var rest: PositionSet

        @inlinable
        init(rest: PositionSet) {
            self.rest = rest
        }

        /// Returns the next higher position.
        @inlinable
        public mutating func next() -> Int? {
            rest.popFirst()
        }
    }

    /// Returns an iterator over the positions in ascending order.
    @inlinable
    public func makeIterator() -> Iterator {
        Iterator(rest: self)
    }
}

extension PositionSet: ExpressibleByArrayLiteral, CustomStringConvertible {
    /// Creates the set of the given positions.
    @inlinable @inline(__always)
    public init(arrayLiteral positions: Int...) {
        self.init()
        for position in positions {
            insert(position)
        }
    }

    /// The positions in the form `{0, 2}`.
    public var description: String {
        "{" + map(String.init).joined(separator: ", ") + "}"
    }
}
