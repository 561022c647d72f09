public import Causality

/// What a restore does with the values that the cluster does not know.
///
/// Such a value was lost, or never was in this cluster, or else it was deleted and its tombstone reaped. Only the first
/// two may come back.
public enum RestoreMode: Equatable, Sendable {
    /// Merge everything. The owners reject copies that were read under this generation once they could have reaped a
    /// tombstone for them. With `nil`, they never do.
    case merge(readUnder: ReapGeneration?)
    /// Put these values into a quarantine, and change nothing else.
    case quarantine

    /// The reason why there is no mode for a restore.
    public enum Refusal: Error, Equatable, Sendable {
        /// The cluster is not that of the backup, and has reaped. Only the operator knows whether an earlier restore
        /// brought keys into it that were deleted since.
        case undecided
        /// Values cannot be revived with their old dots in the cluster that may have deleted them.
        case sameCluster
    }
}
