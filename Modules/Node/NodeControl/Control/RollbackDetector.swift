import Ring
import StateMachines

/// Decides whether this node's disk was rolled back, by comparing its record with the copies that peers have.
///
/// The node writes its record to disk before it publishes it. So if a peer has a version that the node does not know,
/// the disk was reset to an earlier state, or another node runs on a copy of it. In both cases, dots and
/// acknowledgements may exist that this node has forgotten.
///
/// ```
///   a peer's copy ─┬─ has nothing new ─────────────────────────────► nothing
///                  ├─ has only a newer directive of an operator ───► directive: merge it
///                  ├─ differs, but is from a known start ──────────► conflict: correct it
///                  └─ has a higher version or an unknown start ────► rollback: correct it, use a new actor
/// ```
struct RollbackDetector {
    /// The result of a comparison.
    enum Finding: Equatable {
        /// The peer has nothing new.
        case nothing
        /// The peer knows a newer directive of an operator.
        case directive
        /// The peer has a different record with the same version, from an earlier start that this node remembers. This
        /// node had stopped before it noted that a peer had received it.
        case conflict
        /// The peer has a higher version of the record, or one from a start that this node does not know.
        case rollback
    }

    /// Whether a rollback was found since the node started. A second one changes nothing: the node already uses a new
    /// actor and has given up its partitions.
    private(set) var hasRolledBack = false
    /// The copy with the highest version that contradicts this node's record.
    private var conflicting: Member?
    private var correctsAt = Instant.zero
    private let correctionInterval: Duration

    /// - Parameter correctionInterval: The minimum time between two corrections. Without it, two nodes that run on
    ///   copies of one disk would correct each other all the time.
    init(correctionInterval: Duration) {
        self.correctionInterval = correctionInterval
    }

    /// When the next correction is due.
    var nextDeadline: Instant? { conflicting == nil ? nil : correctsAt }

    /// Compares a peer's copy of this node's record with the node's own.
    mutating func compare(_ received: Member, with own: Member) -> Finding {
        guard own != received else { return .nothing }
        var merged = own
        guard merged.merge(received), merged != own else { return .nothing }
        let isForeign = merged.version > own.version || !merged.bootIDs.allSatisfy { own.bootIDs.contains($0) }
        guard isForeign || !merged.hasSameOwnFields(as: own) else { return .directive }
        if conflicting.map({ $0.version < received.version }) ?? true {
            conflicting = received
        }
        return isForeign ? .rollback : .conflict
    }

    /// Returns the contradicting copy if a correction is due: the node then publishes its own record with a higher
    /// version.
    mutating func nextCorrection(at now: Instant) -> Member? {
        guard correctsAt <= now, let record = conflicting else { return nil }
        conflicting = nil
        correctsAt = now.advanced(by: correctionInterval)
        return record
    }

    /// Notes a rollback. Returns `false` if there already was one.
    mutating func noteRollback() -> Bool {
        defer { hasRolledBack = true }
        return !hasRolledBack
    }
}
