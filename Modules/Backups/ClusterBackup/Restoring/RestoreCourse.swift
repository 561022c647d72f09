import Causality

/// What a restore does with its batches, and what it does if the cluster reaps meanwhile.
enum RestoreCourse: Equatable, Sendable {
    /// It merges into another cluster, which was empty, or whose operator accepts that deleted keys return. This is
    /// the usual course.
    case mergeRegardlessOfReaping
    /// It merges into another cluster that may be in use, and stops if that reaps.
    case mergeUntilFirstReaping
    /// It merges into the cluster of the backup, and goes on with the quarantine if that reaps.
    case mergeIntoOwn(backupGeneration: ReapGeneration)
    /// It puts the values that the cluster does not know into a quarantine.
    case quarantine
}
