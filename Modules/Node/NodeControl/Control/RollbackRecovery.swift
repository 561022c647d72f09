import PlantedBugs
import Ring
import StateMachines

/// Acts on what the ``RollbackDetector`` finds: corrects this node's record, and distrusts a disk that was rolled back.
final class RollbackRecovery {
    private let cluster: ClusterState
    private let machines: TransferMachines
    private var detector: RollbackDetector

    init(_ cluster: ClusterState, machines: TransferMachines) {
        self.cluster = cluster
        self.machines = machines
        detector = RollbackDetector(correctionInterval: cluster.configuration.correctionInterval)
    }

    var nextDeadline: Instant? { detector.nextDeadline }

    /// Handles a peer's copy of this node's record.
    func compareOwnRecord(with copy: Member, at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard let record = cluster.merged[cluster.own] else { return }
        switch detector.compare(copy, with: record) {
        case .nothing:
            break
        case .directive:
            cluster.durable.merge(copy)
        case .conflict:
            correctOwnRecord(at: now, into: &effects)
        case .rollback:
            correctOwnRecord(at: now, into: &effects)
            recover(at: now, into: &effects)
        }
    }

    /// Publishes this node's own record again if that is due, with a higher version than the one that a peer has. The
    /// node's own fields win, except that its state never goes back.
    func correctOwnRecord(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard let record = cluster.merged[cluster.own], let conflicting = detector.nextCorrection(at: now)
        else { return }
        cluster.durable.merge(conflicting)
        cluster.amendOwnRecord(into: &effects) { merged in
            let state = max(merged.state, record.state)
            merged = record
            merged.state = state
        }
    }

    /// Handles the discovery that the disk was rolled back, or that another node runs on a copy of it. Dots and
    /// acknowledgements may exist that this node has forgotten, so it uses a new actor for its writes. It also gives up
    /// the partitions that others hold, and pulls them again. With those for which it may have voted, it catches
    /// up instead.
    func recover(at now: Instant, into effects: inout Effects<ControlEffect>) {
        if PlantedBug.restoredNodeGoesOn.isPlanted { return }
        guard detector.noteRollback() else { return }
        effects.emit(.observe(.rolledBack))
        cluster.changeActor(into: &effects)
        var heldByOthers = PartitionSet.none(of: cluster.configuration.ring.partitions)
        for record in cluster.merged.records where record.id != cluster.own && record.effectiveState.isInRing {
            heldByOthers.formUnion(record.holdings)
        }
        let held = cluster.ownRecord?.holdings ?? heldByOthers
        let forsaken = machines.forsake(afterRollback: held.intersection(heldByOthers), at: now)
        cluster.amendOwnRecord(into: &effects) { $0.holdings.subtract(forsaken) }
    }
}
