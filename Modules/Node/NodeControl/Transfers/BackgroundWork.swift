import Causality
import NodeRequests
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines

/// Runs this node's ``TransferMachines``: passes events to them, and turns their effects into the control plane's.
///
/// ```
///   a machine ── send, store ──► translate ── handoff, storage ──► the driver ──► a peer, or the own store
///   a machine ◄── answered, stored ── peerAnswered, storeAnswered ◄── the driver ◄──────┘
/// ```
/// A machine may have decided under an earlier view, so its effects are checked against the latest one.
final class BackgroundWork {
    let machines: TransferMachines
    let pacing: BackgroundPacing
    /// It gets the events of ``TransferKind/reaper``; `nil` unless the node expires values early.
    var earlyExpiry: HostedExpiry?
    private let cluster: ClusterState
    private let reapResponder: ReapResponder
    private let rollback: RollbackRecovery
    /// What the store contained at the start, or `nil` before that is known. It stops to say that records may be
    /// missing once all partitions were read from other holders.
    private var inventory: StoreInventory?

    init(
        _ cluster: ClusterState, machines: TransferMachines, reapResponder: ReapResponder, rollback: RollbackRecovery
    ) {
        self.cluster = cluster
        self.machines = machines
        self.reapResponder = reapResponder
        self.rollback = rollback
        pacing = BackgroundPacing(floor: cluster.configuration.transferFloor)
    }

    /// What this node still has for other nodes.
    var remains: Remains {
        if PlantedBug.leavesBeforeHandover.isPlanted { return .nothing }
        // Only a removal gives up what this start could not read.
        if inventory?.hasUnreadLog == true, cluster.ownRecord?.effectiveState != .removed { return .unreadLog }
        // Until then, the machines may not know of everything that is to be handed over.
        let isSettled: Bool = inventory != nil && cluster.publisher.isAdopted && cluster.durable.isOnDisk
        guard isSettled else { return .unknown }
        return machines.outbound.pending.isEmpty && machines.hints.pending.isEmpty ? .nothing : .copies
    }

    // MARK: - To the machines

    /// Starts all machines, which do nothing before their first view. A new node then begins to fetch its partitions
    /// (`InboundTransfer`).
    func start(at now: Instant, into effects: inout Effects<ControlEffect>) {
        passLatestView(at: now, into: &effects)
    }

    /// Passes the view that was published last to all machines.
    func passLatestView(at now: Instant, into effects: inout Effects<ControlEffect>) {
        notify(.viewChanged(cluster.published), at: now, into: &effects)
    }

    /// Passes an event to all machines. Each ignores what does not concern it.
    func notify(_ event: TransferEvent, at now: Instant, into effects: inout Effects<ControlEffect>) {
        if case .inventory(let inventory) = event { self.inventory = inventory }
        for kind in TransferKind.allCases {
            notify(event, kind, at: now, into: &effects)
        }
    }

    /// Passes an event to one machine.
    func notify(
        _ event: TransferEvent, _ kind: TransferKind, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        translate(machines.receive(event, by: kind, at: now), of: kind, at: now, into: &effects)
        if kind == .reaper { earlyExpiry?.notify(event, at: now, into: &effects) }
        forgetLossIfRestored(into: &effects)
    }

    /// Passes a peer's response to the machine that has asked.
    func peerAnswered(
        _ response: HandoffResponse, _ kind: TransferKind, _ ticket: TransferTicket, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        let byteCount: Int = response.transferredByteCount
        if kind == .inbound, byteCount > 0, pacing.steps.add(.batch(response, ticket)) { return }
        if pacing.isStep(response) { endStep(at: now, into: &effects) }
        notify(.answered(ticket, response, byteCount: byteCount), kind, at: now, into: &effects)
    }

    /// Passes the store's answer to the machine that has asked.
    func storeAnswered(
        _ answer: StorageAnswer, _ kind: TransferKind, _ ticket: TransferTicket, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        let isPush: Bool = kind == .outbound || kind == .hints && machines.hints.isPushing(ticket)
        if pacing.steps.end(.transfer(kind, ticket)) || pacing.isStep(answer, of: kind, isPush: isPush) {
            endStep(at: now, into: &effects)
        }
        if kind == .outbound, let task = cluster.published.preloadOfStrays(in: answer) {
            effects.emit(.storage(task, .transfer(.outbound, .ignored)))
        }
        notify(.stored(ticket, answer), kind, at: now, into: &effects)
    }

    /// Passes a generation to the `GenerationKeeper`. If it is the next one, the store enters it before any later task.
    /// If it is further ahead, a revalidation begins.
    func noteGeneration(_ generation: ReapGeneration, at now: Instant, into effects: inout Effects<ControlEffect>) {
        notify(.generationSeen(generation), .generations, at: now, into: &effects)
    }

    /// Serves a request of a round of reaping. Returns the task that answers it, or `nil` if this node refuses.
    func serve(
        _ request: ReapRequest, under epoch: RingEpoch, at now: Instant, into effects: inout Effects<ControlEffect>
    ) -> StorageTask? {
        guard let work = reapResponder.work(for: request, under: epoch) else { return nil }
        if let generation = work.generationToEnter { noteGeneration(generation, at: now, into: &effects) }
        return work.task
    }

    /// Has the store forget its loss, although no other holder could restore it.
    func giveUpRepair(at now: Instant, into effects: inout Effects<ControlEffect>) {
        machines.giveUpRepair(at: now)
        forgetLossIfRestored(into: &effects)
    }

    func storeHasForgotten(_ count: UInt64, at now: Instant, into effects: inout Effects<ControlEffect>) {
        translate(machines.storeHasForgotten(count, at: now), of: .repair, at: now, into: &effects)
        forgetLossIfRestored(into: &effects)
    }

    func expire(at now: Instant, into effects: inout Effects<ControlEffect>) {
        earlyExpiry?.expire(at: now, into: &effects)
        for kind in TransferKind.allCases {
            translate(machines.expire(kind, at: now), of: kind, at: now, into: &effects)
            forgetLossIfRestored(into: &effects)
        }
    }

    /// Begins a pause if a step of background work calls for one.
    func endStep(at now: Instant, into effects: inout Effects<ControlEffect>) {
        if pacing.cycle.endStep(at: now) { notify(.paused(true), at: now, into: &effects) }
    }

    /// Carries out an operator's command about repair or reaping, and passes it on to the members that can be reached.
    /// Their summaries show whether it has arrived.
    func broadcast(_ command: RepairCommand, at now: Instant, into effects: inout Effects<ControlEffect>) {
        let view = cluster.published
        for node in view.members where node != view.own && view.isReachable(node) {
            effects.emit(.handoff(.direct(command, epoch: view.epoch), to: node, .transfer(.repair, .ignored)))
        }
        notify(.directed(command), at: now, into: &effects)
    }

    // MARK: - From the machines

    /// Turns the effects of a machine into those of the control plane.
    private func translate(
        _ requested: [TransferEffect], of kind: TransferKind, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        for effect in requested {
            switch effect {
            case .send(.reap(let request, let epoch), cluster.own, let ticket):
                serveOwn(request, under: epoch, ticket, at: now, into: &effects)
            case .send(let request, let node, let ticket):
                effects.emit(.handoff(addingPlacement(to: request), to: node, .transfer(kind, ticket)))
            case .store(let task, let ticket):
                if kind == .inbound, task.promisesDisk { pacing.beginStep(.transfer(kind, ticket), at: now) }
                // The list for a pull is cheap, and a shorter one would take more pulls.
                emitTask(
                    kind == .inbound ? task : pacing.paced(task, at: now), .transfer(kind, ticket), at: now,
                    into: &effects)
            case .claim(let partitions):
                effects.emit(.observe(.acquired(partitions: partitions.count)))
                cluster.amendOwnRecord(into: &effects) { $0.holdings.formUnion(partitions) }
            case .relinquish(let partitions):
                // A pending change may contradict this. The machine repeats the effect under the next view.
                guard cluster.durable.isOnDisk else { break }
                effects.emit(.observe(.relinquished(partitions)))
                cluster.amendOwnRecord(into: &effects) { $0.holdings.subtract(partitions) }
            case .restored(let partitions):
                effects.emit(.observe(.restored(partitions: partitions.count)))
                // A store that may lack records is told by `forgetLossIfRestored`.
                if inventory?.mayLackRecords == false, machines.inbound.damaged.isEmpty { effects.emit(.forgetLoss) }
            case .exchangeNeeded(let node):
                cluster.exchange(with: node, at: now, into: &effects)
            case .observe(let observation):
                let name: String? = observation.peer.flatMap { cluster.membership[$0]?.name }
                effects.emit(.observe(.repair(observation, name: name)))
                // If only the store was restored, the node's record does not show that.
                if observation == .reaping(.revalidating(hasMissedGenerations: true)),
                    inventory?.mayLackRecords != true, cluster.isInRing
                {
                    rollback.recover(at: now, into: &effects)
                }
            }
        }
    }

    /// Gives a pull this node's view of its partitions.
    private func addingPlacement(to request: HandoffRequest) -> HandoffRequest {
        guard case .pull(var pull) = request else { return request }
        pull.placement = cluster.published.placement(of: pull.partitions)
        return .pull(pull)
    }

    /// Has the store carry out a task. Entries from another node may belong to a partition that this node no longer
    /// owns, because they were requested or offered under an earlier view.
    func emitTask(
        _ task: StorageTask, _ ticket: ControlTicket, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        switch task {
        case .merge(let entries), .reaping(.replace(_, let entries)):
            effects.emit(.storage(task, ticket))
            for partition in cluster.published.unownedPartitions(of: entries) {
                let requested: [TransferEffect] = machines.receive(
                    .storedWithoutOwning(partition), by: .outbound, at: now)
                translate(requested, of: .outbound, at: now, into: &effects)
            }
        case .mergeBulk(let entries, let partitions):
            // Partitions that this node no longer owns are left out, so that the batch cannot leave strays.
            let owned: PartitionSet = partitions.intersection(cluster.published.owned)
            effects.emit(.storage(.mergeBulk(entries, of: owned), ticket))
        default:
            effects.emit(.storage(task, ticket))
        }
    }

    /// Serves a request that the leader of a round has for its own node, without a message.
    private func serveOwn(
        _ request: ReapRequest, under epoch: RingEpoch, _ ticket: TransferTicket, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        if let task = serve(request, under: epoch, at: now, into: &effects) {
            emitTask(task, .transfer(.reaper, ticket), at: now, into: &effects)
        } else {
            notify(.failed(ticket), .reaper, at: now, into: &effects)
        }
    }

    /// Tells the store when its last damaged partition was restored, or has left this node. A revalidation has to end
    /// first, because the loss is what makes it begin again after a restart.
    private func forgetLossIfRestored(into effects: inout Effects<ControlEffect>) {
        guard inventory?.mayLackRecords == true, machines.inbound.damaged.isEmpty, !machines.generations.isRevalidating
        else { return }
        inventory?.mayLackRecords = false
        effects.emit(.forgetLoss)
    }
}
