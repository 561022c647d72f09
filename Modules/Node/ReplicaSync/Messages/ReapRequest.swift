import Causality
import Ring

/// A request of the node that leads a round of reaping to a member, which may be that node itself.
package enum ReapRequest: Equatable, Sendable {
    /// Advance to this generation if it is the next one, and answer as to ``CopyQuery/survey(since:)``. Only a member
    /// with exactly the sender's membership does that.
    case poll(ReapGeneration, since: UInt64)
    /// Find the entries that are not stored in exactly that state, or still have a value.
    case confirm([OfferRequest.Entry])
    /// Remove these tombstones, unless their keys were written since.
    case drop([OfferRequest.Entry])
}

/// A member's answer to a ``ReapRequest``.
package enum ReapAnswer: Equatable, Sendable {
    /// The state of its store, after a poll.
    case surveyed(StoreSurvey)
    /// It has exactly these tombstones, except those at the indices.
    case confirmed(except: [Int])
    /// Its store has committed the drop. That has kept any key that has changed, or that it could not read.
    case dropped
}

/// The state of a store, as far as reaping depends on it.
package struct StoreSurvey: Equatable, Sendable {
    /// How far a store can be relied on.
    package enum Condition: UInt8, CaseIterable, Sendable {
        /// It has everything that was stored, and nothing else.
        case sound
        /// It may lack records.
        case incomplete
        /// It may have values that were deleted and reaped, and serves nothing.
        case suspended
    }

    /// The generation on disk.
    package var generation: ReapGeneration
    /// How far the store can be relied on.
    package var condition: Condition
    /// How often the store may have forgotten something. Each start of its node counts from a random number, so the
    /// same count in two surveys shows that nothing was forgotten in between.
    package var incidents: UInt64
    /// The sequence number of the last write of an object.
    package var sequence: UInt64
    /// The partitions that have objects, or have had one after the sequence number in the query.
    package var used: PartitionSet
    /// Whether the store has ever had an object with a register.
    package var hasRegisters = false
    /// Whether the store has ever had an object of a group.
    package var hasGroups: Bool = false
    /// The epoch of the view that all shards of the node use; `nil` if only the store has answered.
    package var adoptedEpoch: RingEpoch?

    /// Creates a survey from its parts.
    package init(
        generation: ReapGeneration, condition: Condition, incidents: UInt64, sequence: UInt64, used: PartitionSet
    ) {
        self.generation = generation
        self.condition = condition
        self.incidents = incidents
        self.sequence = sequence
        self.used = used
    }
}

/// A ``StorageTask`` for reaping, or for the revalidation of a store that has missed some of it.
package enum ReapingTask: Equatable, Sendable {
    /// List the keys without a value among about `limit` keys of some partitions, from a token on.
    case scanTombstones(PartitionSet, from: UInt64, limit: Int)
    /// Answer ``ReapRequest/confirm(_:)``.
    case confirm([OfferRequest.Entry])
    /// Carry out ``ReapRequest/drop(_:)``.
    case drop([OfferRequest.Entry])
    /// Store a generation, and end a suspension.
    case enter(ReapGeneration)
    /// Stop serving and accepting copies.
    case suspend
    /// List the keys that may have been reaped in a cluster with this generation, among about `limit` keys of one
    /// partition, from a token on.
    case scanDoubtful(ReapGeneration, from: UInt64, limit: Int)
    /// Replace these entries by another node's objects, or by nothing. Quarantine the values that it does not know of.
    case replace([OfferRequest.Entry], by: [TransferEntry])
    /// Add entries from a backup to the quarantine.
    case quarantine([TransferEntry])
    /// Read about `limit` objects of the quarantine, and about a batch at most.
    case loadQuarantined(tokens: ClosedRange<UInt64>, limit: Int)
    /// Remove entries from the quarantine.
    case discard([OfferRequest.Entry])
}

/// What reaping and revalidation report, for logs and statistics.
package enum ReapingObservation: Hashable, Sendable {
    /// A round that this node has led has had the owners drop the tombstones of this number of keys. A store may
    /// keep some.
    case reaped(keys: Int)
    /// The store has copies that other nodes have to vouch for: it has missed generations, or else has lost records.
    case revalidating(hasMissedGenerations: Bool)
    /// The store serves again. It has replaced or removed some copies, and has kept those of some partitions that no
    /// other node could vouch for.
    case revalidated(replaced: Int, uncheckedPartitions: Int)
}
