import StateMachines

/// The issuer of dots: a node in one of its epochs.
///
/// A node that may have forgotten which counters it issued for a key continues under an epoch that it has never used,
/// so that no dot is issued twice (riak_kv#679, riak_kv#1643). For each key, an epoch belongs to a single lifetime of
/// the node's record; ``KeyEpoch`` decides when that ends.
@frozen
public struct ActorID: Hashable, Sendable {
    /// The node.
    public let node: NodeID
    /// The epoch, 1 or more, allocated by an `EpochAllocator`.
    public let epoch: UInt64

    /// Creates the actor of `node` in `epoch`.
    @inlinable
    public init(node: NodeID, epoch: UInt64) {
        self.node = node
        self.epoch = epoch
    }
}

extension ActorID: Comparable {
    /// Orders by node, then by epoch. The order has no meaning; it makes encodings canonical.
    @inlinable
    public static func < (left: ActorID, right: ActorID) -> Bool {
        left.node != right.node ? left.node < right.node : left.epoch < right.epoch
    }
}

extension ActorID: CustomStringConvertible {
    /// The first eight digits of the node and the epoch, as `a1b2c3d4/7`.
    public var description: String {
        "\(node.description.prefix(8))/\(epoch)"
    }
}
