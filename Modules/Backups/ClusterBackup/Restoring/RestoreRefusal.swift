/// The reason why a restore does not begin. Nothing has been written.
package enum RestoreRefusal: Error, Equatable, Sendable {
    /// Values cannot be revived with their old dots in the cluster that may have deleted them.
    case revivalInOwnCluster
    /// An archive has no reap generation, so a merge into its own cluster could revive deleted keys.
    case archiveInOwnCluster
    /// The cluster is not that of the backup, and may have reaped. Only the operator knows whether an earlier restore
    /// brought keys into it that were deleted since.
    case otherClusterHasReaped
    /// The cluster has a history of its own. See ``RestoreComparison/conflictCount``.
    case mixedHistories(conflictCount: Int)
}
