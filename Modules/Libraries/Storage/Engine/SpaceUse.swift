import Causality
import PlantedBugs

/// What bytes are written for, in the order in which a disk that fills up rejects them.
///
/// A part of the disk is reserved (``LogEngine/Configuration/reservedByteCount``), so that a full store can always be
/// emptied: there is space for the tombstones of deletes, and for what compaction copies before it deletes a segment.
public enum SpaceUse: Sendable {
    /// New values of clients. They leave the whole reserve free.
    case write
    /// Copies from other replicas, and hints. They leave three quarters free, because the sender may have the only
    /// other copy. So do atomic operations that leave a value as large as it is.
    case copy
    /// Deletes, and writes that make a value smaller or expire earlier. They leave half of it free.
    case delete
    /// Compaction, and the store's records about itself. They may use all of it.
    case maintenance
}

extension SpaceUse {
    /// Returns what a step of an atomic operation is written for.
    ///
    /// - Parameters:
    ///   - intent: What the proposer announces for a step that writes nothing itself.
    ///   - isOfClient: Whether the step is the proposer's own, and not that of another replica.
    init(ofRegisterStepFrom before: Object, to after: Object, intent: Growth?, isOfClient: Bool) {
        let growth: Growth
        if after.context != before.context {
            growth = Growth(from: before, to: after)
        } else if PlantedBug.promiseUsesRoomForDeletes.isPlanted {
            growth = .shrinks
        } else {
            // Without an intent, the promise may be for a delete, if the key has a value.
            let hasValue: Bool = before.hidesValue || before.siblings.contains { $0.content != .tombstone }
            growth = intent ?? (hasValue ? .shrinks : .stays)
        }
        self = growth == .shrinks ? .delete : growth == .grows && isOfClient ? .write : .copy
    }
}

/// The part of a disk that new values leave free.
struct SpaceReserve: Equatable, Sendable {
    let byteCount: Int

    /// Creates the configured reserve, or the default one for a disk of `total` bytes.
    init(configured: Int?, total: Int) {
        let limits = LogEngine.Configuration.reserveLimits
        let wanted =
            configured ?? min(max(total / LogEngine.Configuration.reserveDivisor, limits.lowerBound), limits.upperBound)
        byteCount = min(max(0, wanted), 1 << 50)
    }

    /// Returns the number of bytes that must be free after a write.
    func floor(for use: SpaceUse) -> Int {
        switch use {
        case .write: byteCount
        case .copy: byteCount / 4 * 3
        case .delete: byteCount / 2
        case .maintenance: 0
        }
    }

    /// What `ReservePart/work` leaves free besides the floor of deletes.
    var removalByteCount: Int { byteCount / 8 }

    /// The size up to which two copies of a segment fit into the part that only compaction may use; `nil` without a
    /// reserve.
    var segmentLimit: Int? { byteCount == 0 ? nil : max(byteCount / 4, 4 << 10) }
}
