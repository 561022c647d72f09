import Causality
import PlantedBugs
import Ring
import StateMachines

/// Decides what a restore does in a cluster: its course, whether it compares first, and when it refuses or stops.
///
/// ```
///   init ──┬───────────────────────────────────────────────► restore each batch, on its course
///          └─ needsComparison ──► compare each batch ───► check ──┘
/// ```
package struct RestorePlan: Sendable {
    /// What the cluster has before the restore.
    package enum Contents: Sendable {
        /// Every member has reported neither keys nor tombstones.
        case nothing
        /// Tombstones, or a member has not reported its numbers.
        case perhapsTombstones
        case keys

        /// Sums up the numbers of the members. `tombstones` is `nil` if a member has not reported it.
        package init(of members: [(keys: Int, tombstones: Int?)]) {
            if members.contains(where: { $0.keys > 0 }) {
                self = .keys
            } else {
                self = members.allSatisfy { $0.tombstones == 0 } ? .nothing : .perhapsTombstones
            }
        }
    }

    /// What the operator has chosen for values that the cluster may have deleted and reaped.
    package enum Choice: Sendable {
        case open
        case revive
        case quarantine

        /// Creates the choice to revive, not to revive, or with `nil` neither.
        package init(revives: Bool?) {
            self = revives.map { $0 ? .revive : .quarantine } ?? .open
        }
    }

    /// The course with which the restore begins.
    let course: RestoreCourse
    private let isSameCluster: Bool
    private let contents: Contents
    private let choice: Choice

    /// Creates the plan for a backup, of which the files of some members may be `damaged`.
    package init(
        for backup: BackupManifest, damaged: Set<NodeID> = [], into cluster: ClusterDescription,
        with contents: Contents, choice: Choice
    ) throws(RestoreRefusal) {
        isSameCluster = backup.isOf(cluster)
        self.contents = contents
        self.choice = choice
        switch (choice, isSameCluster: isSameCluster) {
        case (_, isSameCluster: false): course = try Self.course(intoAnother: cluster, with: contents, choice: choice)
        case (.quarantine, isSameCluster: true): course = .quarantine
        case (.revive, isSameCluster: true): throw .revivalInOwnCluster
        case (.open, isSameCluster: true):
            // A damaged log may have lost the record that hid a value which was reaped long ago.
            let readsDamagedLog =
                backup.members.contains { !$0.isSound || damaged.contains($0.id) }
                && !backup.coverage(damaged: damaged).missing.isEmpty
            let isCurrent = backup.generation.overlaps(cluster.generation) && !readsDamagedLog
            let mayMerge = isCurrent || PlantedBug.oldBackupIsMerged.isPlanted
            course = mayMerge ? .mergeIntoOwn(backupGeneration: backup.generation) : .quarantine
        }
    }

    /// Creates the plan for a point of the archive of the cluster with an ID.
    package init(
        forArchiveOf clusterID: UInt64, into cluster: ClusterDescription, with contents: Contents, choice: Choice
    ) throws(RestoreRefusal) {
        let isOwn = cluster.configuration.clusterID == clusterID
        guard !isOwn || choice == .quarantine else { throw .archiveInOwnCluster }
        isSameCluster = isOwn
        self.contents = contents
        self.choice = choice
        course = isOwn ? .quarantine : try Self.course(intoAnother: cluster, with: contents, choice: choice)
    }

    private static func course(intoAnother cluster: ClusterDescription, with contents: Contents, choice: Choice)
        throws(RestoreRefusal) -> RestoreCourse
    {
        switch choice {
        case .quarantine: return .quarantine
        case .revive: return .mergeRegardlessOfReaping
        case .open:
            guard cluster.generation == .first else { throw .otherClusterHasReaped }
            // The tombstones of a cluster in use may be for keys of an earlier restore, and be reaped during this one.
            return contents == .nothing ? .mergeRegardlessOfReaping : .mergeUntilFirstReaping
        }
    }

    /// Whether the whole backup is compared with the cluster before anything is written: it is to be merged into
    /// another cluster that is in use.
    package var needsComparison: Bool { !isSameCluster && contents != .nothing && course != .quarantine }

    /// Throws if the comparison shows two unrelated histories, unless the operator has chosen to merge them.
    package func check(_ comparison: RestoreComparison) throws(RestoreRefusal) {
        guard choice == .open, comparison.mixesHistories(hasKeys: contents == .keys) else { return }
        throw .mixedHistories(conflictCount: comparison.conflictCount)
    }
}
