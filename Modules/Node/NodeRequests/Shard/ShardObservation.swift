import Causality
import StateMachines

/// An observation of a shard, for statistics.
package enum ShardObservation: Hashable, Sendable {
    /// Read repair sent the merged object to this number of stale replicas.
    case repaired(replicas: Int)
    /// A strict read sent its result to this number of replicas, and waits until enough of them have stored it.
    case wroteBack(replicas: Int)
    /// A read was slow, and asked all other holders too.
    case hedged
    /// A write was sent to a fallback, in place of a replica.
    case fallbackUsed
    /// A replica has not acknowledged the write with this dot, so a hint for it is stored.
    case hinted(recipient: NodeID, key: ByteBuffer, dot: Dot)
    /// This node and a replica have different views of a partition.
    case disagreed
}
