/// What bytes are written for, in the order in which a disk that fills up rejects them.
///
/// A part of the disk is reserved (``LogEngine/Configuration/reservedByteCount``), so that a full store can always be
/// emptied: there is space for the tombstones of deletes, and for what compaction copies before it deletes a segment.
public enum SpaceUse: Sendable {
    /// New values of clients. They leave the whole reserve free.
    case write
    /// Copies from other replicas, and hints. They leave three quarters free, because the sender may have the only
    /// other copy.
    case copy
    /// Deletes. They leave half of it free.
    case delete
    /// Compaction, and the store's records about itself. They may use all of it.
    case maintenance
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

    /// The size up to which two copies of a segment fit into the part that only compaction may use; `nil` without a
    /// reserve.
    var segmentLimit: Int? { byteCount == 0 ? nil : max(byteCount / 4, 4 << 10) }
}
