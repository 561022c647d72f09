/// How short of memory a node is. Each key takes some in the index, so an ``ObjectStore`` then refuses new ones.
package enum MemoryPressure: Comparable, Sendable {
    case none
    /// Clients cannot add keys. Other replicas still can, because these writes are acknowledged already.
    case high
    /// Nothing may add a key, but for groups that are being worked off. They cannot change without new pages.
    case critical
    /// Groups get new pages only for removals.
    case exhausted

    /// Returns whether something of this use may take further memory.
    func allows(_ use: SpaceUse) -> Bool { self < (use == .write ? .high : .critical) }
}

extension StorageFailure {
    /// The refusal of a new key under ``MemoryPressure``. Its code is `ENOMEM`, since a new case would break programs.
    package static let outOfMemory: StorageFailure = .inputOutput(
        code: 12, "memory is nearly used up: reads and deletes still work, new keys fail until there is room")

    /// Whether the disk is full, or the memory limit is reached.
    package var isLackOfRoom: Bool { self == .full || self == .outOfMemory }
}
