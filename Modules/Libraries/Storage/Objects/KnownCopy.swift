import PlantedBugs

/// A copy that a reader has already, so that a store with the same one need not read it.
package struct KnownCopy: Equatable, Sendable {
    let hash: UInt64
    /// The count of ``ObjectReader/forgettings`` with which the store's node has caught up.
    let forgettings: UInt64

    package init(hash: UInt64, forgettings: UInt64) {
        (self.hash, self.forgettings) = (hash, forgettings)
    }
}

extension ObjectReader {
    /// Returns whether the index shows that a read would find this copy, and that the store has forgotten no vote.
    ///
    /// Damage that nothing has met yet goes unnoticed, as if it had happened just after a read.
    package func has(_ copy: KnownCopy, at token: UInt64) -> Bool {
        guard !isSuspended, !mayLackRecords, let hash = logEngine?.hash(ofSoundObjectAt: token),
            hash == copy.hash || PlantedBug.anyHashMatches.isPlanted
        else {
            return false
        }
        // The count grows before a rebuilt copy can be found, so it is read afterwards.
        return forgettings ?? .max <= copy.forgettings
    }

}
