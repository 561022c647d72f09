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
    /// Whether the disk is full, or the memory limit is reached.
    package var isLackOfRoom: Bool { self == .full || self == .outOfMemory }
}
