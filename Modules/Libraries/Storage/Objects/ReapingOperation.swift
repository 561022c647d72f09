import Causality
import StateMachines

/// A change to an ``ObjectStore`` for the reaping of tombstones.
package enum ReapingOperation: Sendable {
    /// Moves to a generation, and ends a suspension. The batch is synced, whatever the configured durability.
    case enter(ReapGeneration)
    /// Stops serving and accepting copies (``ObjectReader/isSuspended``).
    case suspend
    /// Removes a tombstone if it still has this hash.
    case reap(token: UInt64, hash: UInt64)
    /// Replaces the copy with this hash by what other nodes have under its token, which may be nothing. Its values
    /// that they do not know of go to the quarantine.
    case replace(token: UInt64, hash: UInt64, by: [(key: ByteBuffer, object: Object)])
    /// Adds an object from a backup to the quarantine.
    case quarantine(token: UInt64, key: ByteBuffer, object: Object)
    /// Removes an object from the quarantine if it still has this hash.
    case discard(token: UInt64, hash: UInt64)
}
