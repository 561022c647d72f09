/// One of the Q equal parts of the token space, numbered by the tokens' top bits.
@frozen
public struct PartitionID: Hashable, Sendable {
    /// The number, from 0 and less than the configuration's number of partitions.
    public let index: UInt32

    /// Creates the ID of the partition with this number.
    @inlinable
    public init(index: UInt32) {
        self.index = index
    }
}

extension PartitionID: Comparable {
    /// Orders partitions by number.
    @inlinable
    public static func < (left: PartitionID, right: PartitionID) -> Bool { left.index < right.index }
}

extension PartitionID: CustomStringConvertible {
    /// The number in decimal digits.
    public var description: String { String(index) }
}
