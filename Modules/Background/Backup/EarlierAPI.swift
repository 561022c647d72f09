public import Causality
public import ReplicaHandoff
public import Ring
public import StateMachines
public import Storage

// Entry points for programs that drive a restore themselves. Toystore's own restore does not use them: see
// `RestorePlan`, `RestoreSession` and `BackupDesk`.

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

extension RestoreMode {
    /// Chooses the mode for a backup and a cluster.
    ///
    /// - Parameters:
    ///   - backup: The manifest of the backup.
    ///   - damaged: The members whose files in the backup are damaged.
    ///   - cluster: The cluster to restore into.
    ///   - isEmpty: Whether that cluster is known to have neither keys nor tombstones.
    ///   - revives: The operator's choice, if there is one.
    public init(
        for backup: BackupManifest, damaged: Set<NodeID> = [], into cluster: ClusterDescription, isEmpty: Bool = false,
        revives: Bool?
    ) throws(Refusal) {
        let contents: RestorePlan.Contents = isEmpty ? .nothing : .keys
        let choice: RestorePlan.Choice = RestorePlan.Choice(revives: revives)
        do throws(RestoreRefusal) {
            let plan: RestorePlan = try RestorePlan(
                for: backup, damaged: damaged, into: cluster, with: contents, choice: choice)
            self.init(RestoreBatch.Phase(firstOf: plan.course))
        } catch {
            throw error == .revivalInOwnCluster ? .sameCluster : .undecided
        }
    }

    fileprivate init(_ phase: RestoreBatch.Phase) {
        self = if case .merging(let generation) = phase { .merge(readUnder: generation) } else { .quarantine }
    }
}

extension RestoreBatch {
    /// Creates a batch. `keeper` is the member whose quarantine is used. Values that have expired by `time`, in
    /// milliseconds since 1970, do not go there. It leaves out keys above 15 MiB, which a member of release 0.7 or
    /// earlier does not take.
    public init(_ entries: [TransferEntry], mode: RestoreMode, keeper: NodeID, time: UInt64) {
        let course: RestoreCourse =
            switch mode {
            case .merge(let generation?): .mergeIntoOwn(backupGeneration: generation)
            case .merge(nil): .mergeRegardlessOfReaping
            case .quarantine: .quarantine
            }
        self.init(
            entries, on: course, quarantineMember: keeper, time: time, entryBytes: RestoreLimits.earlierEntryBytes)
    }

    /// The mode, which changes to ``RestoreMode/quarantine`` if the backup has become too old.
    public var mode: RestoreMode { RestoreMode(phase) }

    /// Handles the responses to the ``requests(in:)`` for the same ring, in their order. Returns `false` if too few
    /// have succeeded, so that the step has to be repeated. A batch that is too old turns to the quarantine, in any
    /// cluster.
    public mutating func handle(_ responses: [BackupResponse], in ring: HashRing) -> Bool {
        let outcome = advance(with: RestoreReplies(of: requests(in: ring).map(\.member), responses), in: ring)
        if outcome == .tooOld { turnToQuarantine() }
        return outcome != .lacksQuorum
    }
}

extension ObjectReader {
    /// Decides whether this store of a member may merge copies that were read under a generation. If that is `nil`,
    /// they come from another cluster, whose generations mean nothing here. Never touches the disk.
    public func admit(
        _ entries: [TransferEntry], readUnder generation: ReapGeneration?, at member: NodeID, in ring: HashRing
    ) -> MergeAdmission {
        admit(entries, heldKeys: Set(entries.map(\.key)), readUnder: generation, at: member, in: ring)
    }
}
