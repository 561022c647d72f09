import Ring
import StateMachines

/// What an operator wants of anti-entropy or of reaping.
package enum RepairCommand: UInt8, CaseIterable, Sendable {
    /// Compare with all peers now, instead of at the usual time.
    case compare = 1
    /// Go on comparing, but only count the keys that differ. This ends when the node restarts. Peers that are not
    /// paused still repair its copies.
    case pause
    /// Repair again, beginning now.
    case resume
    /// Begin a round of reaping now, even if reaping is paused.
    case reap
    /// Begin no further rounds. This ends when the node restarts.
    case pauseReaping
    /// Begin rounds again.
    case resumeReaping
}

/// What a comparison wants of one of its two stores.
package enum RepairStep: Equatable, Sendable {
    /// Report on the copies.
    case query(CopyQuery)
    /// Merge these objects into the copies.
    case merge([TransferEntry])
}

/// A store's answer to a ``RepairStep``.
package enum RepairAnswer: Equatable, Sendable {
    case report(CopyReport)
    /// The merged copies are on disk.
    case merged
}

/// What anti-entropy, the scrub and reaping report, for logs and statistics.
package enum RepairObservation: Hashable, Sendable {
    /// A comparison with a peer has found keys that differ, and has repaired some of them.
    case compared(with: NodeID, repaired: Int, remaining: Int)
    /// Several comparisons in a row have failed with a peer. Further ones are tried.
    case notCompared(with: NodeID)
    /// An operator has paused (`true`) or resumed the repairs.
    case paused(Bool)
    /// The scrub has read all of the store once more.
    case scrubbed(records: Int)
    /// The digest that the index keeps for a partition is not that of its entries: a bug, or faulty memory.
    case wrongDigest(PartitionID)
    /// An observation of reaping.
    case reaping(ReapingObservation)

    /// The peer that the observation is about, if any.
    package var peer: NodeID? {
        switch self {
        case .compared(let node, _, _), .notCompared(let node): node
        case .paused, .scrubbed, .wrongDigest, .reaping: nil
        }
    }
}
