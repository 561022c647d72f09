import Hashing
import PlantedBugs
import ReplicaHandoff
import Ring
import StateMachines

/// Carries out the effects with which machines move data, and notes the strays that this leaves in the store.
final class HandoffService {
    private let cluster: ClusterState
    let machines: TransferHost
    private let pacing: BackgroundPacing
    /// What the store contained at the start, or `nil` before that is known. It stops to say that records may be
    /// missing once all partitions were read from other holders.
    var inventory: StoreInventory?

    init(_ cluster: ClusterState, machines: TransferHost, pacing: BackgroundPacing) {
        self.cluster = cluster
        self.machines = machines
        self.pacing = pacing
    }

    /// Whether no copies and no hints are left for other nodes.
    var hasHandedOver: Bool {
        if PlantedBug.leavesBeforeHandover.isPlanted { return true }
        // Until then, the machines may not know of everything that is to be handed over.
        let isSettled = inventory != nil && !awaitsRestart && cluster.publisher.isAdopted && cluster.durable.isOnDisk
        return isSettled && machines.outbound.pending.isEmpty && machines.hints.pending.isEmpty
    }

    /// Whether another start may find copies that this one could not read. Only a removal gives them up.
    var awaitsRestart: Bool { inventory?.hasUnreadLog == true && cluster.ownRecord?.effectiveState != .removed }

    func carryOut(
        _ effect: TransferEffect, of kind: TransferKind, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        switch effect {
        case .send(let request, let node, let ticket):
            effects.emit(.handoff(prepared(request, for: node), to: node, .transfer(kind, ticket)))
        case .store(let task, let ticket):
            let task = kind == .inbound ? task : pacing.paced(task, at: now)
            submit(task, .transfer(kind, ticket), at: now, into: &effects)
        case .claim(let partitions):
            effects.emit(.observe(.acquired(partitions: partitions.count)))
            cluster.amendOwnRecord(into: &effects) { $0.holdings.formUnion(partitions) }
        case .relinquish(let partitions):
            // A pending change may contradict this. The machine repeats the effect under the next view.
            guard cluster.durable.isOnDisk else { return }
            effects.emit(.observe(.relinquished(partitions)))
            cluster.amendOwnRecord(into: &effects) { $0.holdings.subtract(partitions) }
        case .restored(let partitions):
            effects.emit(.observe(.restored(partitions: partitions.count)))
        case .exchangeNeeded(let node):
            cluster.exchange(with: node, at: now, into: &effects)
        case .observe(let observation):
            let name = observation.peer.flatMap { cluster.membership[$0]?.name }
            effects.emit(.observe(.repair(observation, name: name)))
        }
    }

    /// Gives a pull this node's view of its partitions, or leaves out what the member cannot read.
    private func prepared(_ request: HandoffRequest, for node: NodeID) -> HandoffRequest {
        guard case .pull(var pull) = request else { return request }
        if cluster.membership[node]?.supports(.knownEntries) == false {
            pull.known = KnownEntries()
        } else {
            pull.placement = cluster.publisher.latestForTransfers.placement(of: pull.partitions)
        }
        return .pull(pull)
    }

    /// Has the store carry out a task. Entries from another node may belong to a partition that this node no longer
    /// owns, because they were requested or offered under an earlier view.
    func submit(
        _ task: StorageTask, _ ticket: ControlTicket, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        switch task {
        case .merge(let entries), .reaping(.replace(_, let entries)):
            effects.emit(.storage(task, ticket))
            reportStrays(among: entries, at: now, into: &effects)
        case .mergeBulk(let entries, let partitions):
            // Partitions that this node no longer owns are left out, so that the batch cannot leave strays.
            let owned = partitions.intersection(cluster.publisher.latestForTransfers.owned)
            effects.emit(.storage(.mergeBulk(entries, of: owned), ticket))
        default:
            effects.emit(.storage(task, ticket))
        }
    }

    /// Has the store load listed strays while they are offered to their owners, because they are dropped next.
    func preloadStrays(in answer: StorageAnswer, into effects: inout Effects<ControlEffect>) {
        // A few reads cost less than another task.
        guard case .scanned(let entries, _) = answer, entries.count >= 8, areStrays(entries),
            let first = entries.first?.token, let last = entries.last?.token
        else { return }
        effects.emit(.storage(.preload(tokens: first...last), .transfer(.outbound, .ignored)))
    }

    /// Returns whether this node does not hold the partition of listed entries. Then it usually drops them next.
    private func areStrays(_ entries: [OfferRequest.Entry]) -> Bool {
        guard let token = entries.first?.token else { return false }
        let view = cluster.publisher.latestForTransfers
        return !view.held.contains(view.tokenSpace.partition(of: token))
    }

    /// Tells the outbound transfer of stored entries whose partitions this node does not own.
    private func reportStrays(
        among entries: [TransferEntry], at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        let view = cluster.publisher.latestForTransfers
        var partitions = PartitionSet.none(of: view.partitionCount)
        for entry in entries {
            partitions.insert(entry.partition(in: view))
        }
        for partition in partitions where !view.owned.contains(partition) {
            for effect in machines.receive(.storedWithoutOwning(partition), by: .outbound, at: now) {
                carryOut(effect, of: .outbound, at: now, into: &effects)
            }
        }
    }
}

extension TransferEntry {
    func partition(in view: TransferView) -> PartitionID {
        view.tokenSpace.partition(of: view.tokenSpace.token(of: key).value)
    }
}
