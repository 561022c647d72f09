import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage

/// Carries out an operator's word that lost data is to be given up.
struct LossConsent {
    let cluster: ClusterState
    let background: BackgroundWork
    let condition: NodeCondition

    /// What the control plane knows of the loss.
    func loss(of reader: ObjectReader) -> StoreLoss {
        var loss: StoreLoss = StoreLoss()
        loss.obstacle = obstacle(of: reader)
        loss.isChanging = condition.damage(of: reader) == .restoring && downHolders.isEmpty
        loss.partitions = cluster.view.ring.lostPartitions?.map { Int($0.index) } ?? []
        return loss
    }

    /// Ends the repair of the store's damage, unless another member may yet restore it. Returns whether it does.
    func acceptRecords(of reader: ObjectReader, at now: Instant, into effects: inout Effects<ControlEffect>) -> Bool {
        guard obstacle(of: reader) == nil else { return false }
        background.giveUpRepair(at: now, into: &effects)
        return true
    }

    func acceptPartitions(into effects: inout Effects<ControlEffect>) {
        cluster.durable.acceptLostPartitions()
        cluster.durable.write(into: &effects)
    }

    private func obstacle(of reader: ObjectReader) -> String? {
        guard let state = condition.damage(of: reader) else { return nil }
        guard state == .lost || state == .damaged else { return state.explanation(of: "it") }
        return Wording.unreachable(downHolders.map(\.name))
    }

    private var downHolders: [Member] {
        cluster.view.ring.members.filter { !$0.holdings.isEmpty && !cluster.view.isReachable($0.id) }
    }
}
