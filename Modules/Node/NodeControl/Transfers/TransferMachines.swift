import Causality
import NodeRequests
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines
import Storage

/// The transfer machines of a node: why data moves.
package enum TransferKind: Hashable, Sendable, CaseIterable {
    /// Pulls the partitions that this node owns and does not hold yet (`InboundTransfer`).
    case inbound
    /// Delivers hints (`HintDelivery`).
    case hints
    /// Hands over the partitions that this node no longer owns, and sends strays to their owners (`OutboundTransfer`).
    case outbound
    /// Compares this node's copies with those of the other owners (`ReplicaRepair`).
    case repair
    /// Reads all objects to find damage (`Scrub`).
    case scrub
    /// Removes tombstones that are no longer needed (`Reaper`).
    case reaper
    /// Keeps the store in step with the cluster's generation (`GenerationKeeper`).
    case generations
}

/// The state machines of all background work of a node. ``BackgroundWork`` runs them.
///
/// ```
///   views, returned members, strays, damage ──► all machines
///   results of requests and storage tasks ────► the machine whose ticket they carry (``ControlTicket``)
/// ```
/// The machines do not know each other. Each ignores the events that do not concern it.
final class TransferMachines {
    private(set) var inbound: InboundTransfer
    private(set) var hints: HintDelivery
    private(set) var outbound: OutboundTransfer
    private(set) var repair: ReplicaRepair
    private(set) var scrub: Scrub
    private(set) var reaper: Reaper
    private(set) var generations: GenerationKeeper
    /// It compares as anti-entropy does, and gets the events of ``TransferKind/repair``.
    private(set) var catchUp: CatchUp
    let store: ObjectReader?
    /// How often the store had forgotten a copy when the node began to catch up.
    private var forgettings: UInt64 = 0
    private var effects = Effects<TransferEffect>()

    init(
        partitionCount: Int, store: ObjectReader?, configuration: ControlConfiguration, generator: inout SeededGenerator
    ) {
        self.store = store
        inbound = InboundTransfer(
            partitionCount: partitionCount, configuration: configuration.inbound, seed: generator.next())
        hints = HintDelivery(configuration: configuration.hints, seed: generator.next())
        let seed = generator.next()
        outbound = OutboundTransfer(partitionCount: partitionCount, configuration: configuration.outbound, seed: seed)
        repair = ReplicaRepair(configuration: configuration.repair, seed: seed &+ 1)
        scrub = Scrub(period: configuration.repair.scrubPeriod, space: configuration.ring.tokenSpace, seed: seed &+ 2)
        catchUp = CatchUp(
            partitionCount: partitionCount, configuration: configuration.repair, patience: configuration.trustDiskAfter,
            seed: seed &+ 3)
        reaper = Reaper(configuration: configuration.reaping)
        generations = GenerationKeeper(
            store?.generation ?? .first, isSuspended: store?.isSuspended ?? false, configuration: configuration.reaping)
    }

    /// The earliest deadline of the machines.
    var nextDeadline: Instant? {
        inbound.nextDeadline.orEarlier(hints.nextDeadline).orEarlier(outbound.nextDeadline)
            .orEarlier(repair.nextDeadline).orEarlier(scrub.nextDeadline).orEarlier(reaper.nextDeadline).orEarlier(
                generations.nextDeadline
            ).orEarlier(catchUp.nextDeadline)
    }

    /// How far this node's copies count as votes.
    var standing: Standing {
        Standing(
            doubted: catchUp.doubted.isEmpty ? nil : catchUp.doubted, forgettings: forgettings,
            waitsForEveryHolder: catchUp.patience == nil, awaitsComparison: repair.awaitsComparison)
    }

    /// The members that have been away, and may still lack writes that this node has.
    var membersBehind: [NodeID] {
        let hinted: [NodeID] = PlantedBug.waitIgnoresHints.isPlanted ? [] : hints.behind
        let strayed: [NodeID] = PlantedBug.waitIgnoresStrays.isPlanted ? [] : outbound.behind
        return Set(hinted + strayed + (PlantedBug.waitIgnoresComparison.isPlanted ? [] : repair.uncompared)).sorted()
    }

    /// Has the copies of returned members compared once they have their hints, which need no search.
    func compareWithReturnedMembers(at now: Instant) {
        repair.compareWithReturnedPeers(at: now) { !hints.behind.contains($0) }
    }

    func noteCopies(from node: NodeID, at now: Instant) { repair.noteCopies(from: node, at: now) }

    func giveUpRepair(at now: Instant) { inbound.giveUpRepair(at: now) }

    /// Begins to catch up again, unless that has begun since the store's count was reached. Returns the effects.
    func storeHasForgotten(_ count: UInt64, at now: Instant) -> [TransferEffect] {
        guard count > forgettings else { return [] }
        forgettings = count
        catchUp.restart(at: now, into: &effects)
        return effects.takeAll()
    }

    /// Returns those of some partitions that a node gives up when it finds a rollback, and begins to catch up again.
    ///
    /// It keeps those with which it has caught up. It may have voted for them since, and to give them up without a
    /// handover would take these votes out of the quorums.
    func forsake(afterRollback partitions: PartitionSet, at now: Instant) -> PartitionSet {
        let mayHaveVoted = store?.voidsFirstVote() == false
        let forsaken = mayHaveVoted ? partitions.subtracting(catchUp.complete) : partitions
        // Requests that begin from now on see the doubts, so a later first vote need not be void.
        if !mayHaveVoted { forgettings = max(forgettings, store?.forgettings ?? 0) }
        catchUp.restart(forsaking: forsaken, at: now)
        return forsaken
    }

    /// Passes an event to one machine, and returns the machine's effects.
    func receive(_ event: TransferEvent, by kind: TransferKind, at now: Instant) -> [TransferEffect] {
        switch kind {
        case .inbound: inbound.receive(event, at: now, into: &effects)
        case .hints: hints.receive(event, at: now, into: &effects)
        case .outbound: outbound.receive(event, at: now, into: &effects)
        case .repair:
            catchUp.receive(event, at: now, into: &effects)
            repair.receive(event, at: now, into: &effects)
        case .scrub: scrub.receive(event, at: now, into: &effects)
        case .reaper: reaper.receive(event, at: now, into: &effects)
        case .generations: generations.receive(event, at: now, into: &effects)
        }
        return effects.takeAll()
    }

    /// Handles the deadlines of one machine, and returns the machine's effects.
    func expire(_ kind: TransferKind, at now: Instant) -> [TransferEffect] {
        switch kind {
        case .inbound: inbound.expire(at: now, into: &effects)
        case .hints: hints.expire(at: now, into: &effects)
        case .outbound: outbound.expire(at: now, into: &effects)
        case .repair:
            catchUp.expire(at: now, into: &effects)
            repair.expire(at: now, into: &effects)
        case .scrub: scrub.expire(at: now, into: &effects)
        case .reaper: reaper.expire(at: now, into: &effects)
        case .generations: generations.expire(at: now, into: &effects)
        }
        return effects.takeAll()
    }
}
