/// The time of a write, for last-write-wins and for display: 48 bits of wall-clock milliseconds and a 16-bit counter.
///
/// It never decides causality. Packed into 64 bits, it is compared, hashed and sent like an integer (hybrid logical
/// clocks, Kulkarni et al. 2014, in the packed form of section 6.2). The milliseconds last until the year 10889.
@frozen
public struct HybridTimestamp: Hashable, Sendable {
    /// The milliseconds in the upper 48 bits, the counter in the lower 16.
    public let rawValue: UInt64

    /// The earliest timestamp, which no clock issues.
    public static let zero = HybridTimestamp(rawValue: 0)

    /// The largest number of milliseconds that a timestamp can hold.
    public static let millisecondLimit: UInt64 = (1 << 48) - 1

    /// Creates a timestamp from its 64-bit form.
    @inlinable
    public init(rawValue: UInt64) {
        self.rawValue = rawValue
    }

    /// Creates a timestamp from a wall-clock time in milliseconds since 1970, limited to ``millisecondLimit``.
    @inlinable
    public init(milliseconds: UInt64, counter: UInt16 = 0) {
        rawValue = min(milliseconds, Self.millisecondLimit) << 16 | UInt64(counter)
    }

    /// The wall-clock time in milliseconds since 1970.
    @inlinable
    public var milliseconds: UInt64 { rawValue >> 16 }

    /// The counter that distinguishes timestamps of the same millisecond.
    @inlinable
    public var counter: UInt16 { UInt16(truncatingIfNeeded: rawValue) }
}

extension HybridTimestamp: Comparable {
    /// Orders by milliseconds, then by counter.
    @inlinable
    public static func < (left: HybridTimestamp, right: HybridTimestamp) -> Bool {
        left.rawValue < right.rawValue
    }
}

extension HybridTimestamp: CustomStringConvertible {
    /// Milliseconds and counter, as `1763800000000.3`.
    public var description: String { "\(milliseconds).\(counter)" }
}
