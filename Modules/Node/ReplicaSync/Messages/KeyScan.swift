import Causality
import Ring
import StateMachines

/// A query for the keys that one member stores, from which a node makes a page of a listing.
package struct KeyScan: Equatable, Sendable {
    /// The partitions to look into.
    package var partitions: PartitionSet
    /// The first token.
    package var from: UInt64
    /// The bytes with which the keys begin.
    package var prefix: ByteBuffer
    /// The approximate number of keys after which the scan ends. The member has limits of its own.
    package var limit: Int

    /// Creates a scan.
    package init(partitions: PartitionSet, from: UInt64, prefix: ByteBuffer, limit: Int) {
        self.partitions = partitions
        self.from = from
        self.prefix = prefix
        self.limit = limit
    }
}

/// The answer to a ``KeyScan``: all copies that the member has before the token ``next``.
package struct ScannedKeys: Equatable, Sendable {
    /// The copies without the bytes of their values. Tombstones are among them, because they overrule the values that
    /// other members still have.
    package var entries: [TransferEntry] = []
    /// The tokens of records that cannot be read, so that their keys are unknown.
    package var unreadable: [UInt64] = []
    /// The token at which the scan has stopped, or `nil` if it has reached the end of its partitions.
    package var next: UInt64?
    /// The generation of the store when the scan began. It has advanced at most once during the scan.
    package var generation: ReapGeneration
    /// The epoch of the member's ring when the scan had ended.
    package var epoch = RingEpoch.zero

    /// Creates an answer without copies.
    package init(generation: ReapGeneration) {
        self.generation = generation
    }
}
