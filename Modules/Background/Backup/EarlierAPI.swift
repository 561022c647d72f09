public import Causality
public import ReplicaHandoff
public import Ring
public import StateMachines
public import Storage

// Entry points for programs that drive a restore themselves. Toystore's own restore does not use them: see
// `RestorePlan`, `RestoreSession` and `BackupDesk`.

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
        let plan: RestorePlan = try RestorePlan(
            for: backup, damaged: damaged, into: cluster, with: contents, choice: RestorePlan.Choice(revives: revives))
        self = plan.course.mode
    }
}

extension RestoreBatch {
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
