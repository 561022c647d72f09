import Causality

/// What a restore does with its batches, and what it does if the cluster reaps meanwhile.
enum RestoreCourse: Equatable, Sendable {
    /// It merges into the cluster of the backup, until that is two generations beyond the backup's.
    case mergeIntoOwn(readUnder: ReapGeneration)
    /// It merges into another cluster that is in use, until that reaps for the first time.
    case mergeUntilFirstReaping
    /// It merges into another cluster, which was empty, or whose operator accepts that deleted keys return.
    case mergeRegardlessOfReaping
    /// It puts the values that the cluster does not know into a quarantine.
    case quarantine

    /// What the members are asked to do. In another cluster, the backup's generation means nothing.
    var mode: RestoreMode {
        switch self {
        case .mergeIntoOwn(let generation): .merge(readUnder: generation)
        // The copies claim the first generation, so the owners answer `tooOld` once their cluster has reaped.
        case .mergeUntilFirstReaping: .merge(readUnder: .first)
        case .mergeRegardlessOfReaping: .merge(readUnder: nil)
        case .quarantine: .quarantine
        }
    }

    /// Whether the restore goes on with the quarantine once a member has answered `tooOld`. If not, it stops, and the
    /// operator has to choose.
    var quarantinesIfTooOld: Bool {
        if case .mergeIntoOwn = self { true } else { false }
    }
}
