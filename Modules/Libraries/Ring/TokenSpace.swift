import Hashing
import StateMachines

/// The tokens of all keys, and their division into partitions of equal size. The top bits of a token are the index of
/// its partition.
@frozen
public struct TokenSpace: Hashable, Sendable {
    /// The base-2 logarithm of the number of partitions.
    @usableFromInline let bits: UInt64
    /// The hash function that maps keys to tokens.
    public let hash: KeyHash

    /// Creates the division into a number of partitions, which must be a power of two.
    public init(partitionCount: Int, hash: KeyHash = .murmur3) {
        precondition(partitionCount.nonzeroBitCount == 1, "the number of partitions must be a power of two")
        bits = UInt64(partitionCount.trailingZeroBitCount)
        self.hash = hash
    }

    /// Returns the token of a key.
    @inlinable
    public func token(of key: ByteBuffer) -> Token { Token(key: key, hash: hash) }

    /// Returns the partition of a token.
    @inlinable
    public func partition(of token: UInt64) -> PartitionID {
        // If there is one partition, this shifts by 64 bits, which gives 0.
        PartitionID(index: UInt32(truncatingIfNeeded: token >> (64 - bits)))
    }

    /// Returns the tokens of a partition.
    public func tokens(of partition: PartitionID) -> ClosedRange<UInt64> {
        let first = UInt64(partition.index) << (64 - bits)
        return first...(first | .max >> bits)
    }
}
