import Reaping
import ReplicaHandoff
import Ring
import StateMachines

/// Passes events to the machines of the ``TransferHost``, and the effects of each to the service that carries them out.
struct BackgroundWork {
    let cluster: ClusterState
    let handoff: HandoffService
    let reaping: ReapingService
    let responder: ReapResponder

    var machines: TransferHost { handoff.machines }

    /// Passes an event to all machines. Each ignores what does not concern it.
    func notify(_ event: TransferEvent, at now: Instant, into effects: inout Effects<ControlEffect>) {
        if case .inventory(let inventory) = event { handoff.inventory = inventory }
        for kind in TransferKind.allCases {
            notify(event, kind, at: now, into: &effects)
        }
    }

    /// Passes an event to one machine.
    func notify(
        _ event: TransferEvent, _ kind: TransferKind, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        dispatch(machines.receive(event, by: kind, at: now), of: kind, at: now, into: &effects)
    }

    func storeHasForgotten(_ count: UInt64, at now: Instant, into effects: inout Effects<ControlEffect>) {
        dispatch(machines.storeHasForgotten(count, at: now), of: .repair, at: now, into: &effects)
    }

    func expire(at now: Instant, into effects: inout Effects<ControlEffect>) {
        reaping.handover.expire(at: now)
        for kind in TransferKind.allCases {
            dispatch(machines.expire(kind, at: now), of: kind, at: now, into: &effects)
        }
        reaping.watchProgress(at: now)
    }

    /// Carries out an operator's command about repair or reaping, and passes it on to the members that can be reached.
    /// Their summaries show whether it has arrived.
    func broadcast(_ command: RepairCommand, at now: Instant, into effects: inout Effects<ControlEffect>) {
        let view = cluster.publisher.latestForTransfers
        for node in view.members
        where node != view.own && view.isReachable(node) && view.supports(.antiEntropy, at: node) {
            effects.emit(.handoff(.direct(command, epoch: view.epoch), to: node, .transfer(.repair, .ignored)))
        }
        notify(.directed(command), at: now, into: &effects)
    }

    private func dispatch(
        _ requested: [TransferEffect], of kind: TransferKind, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        for effect in requested {
            route(effect, of: kind, at: now, into: &effects)
        }
        forgetLossIfRestored(into: &effects)
    }

    private func route(
        _ effect: TransferEffect, of kind: TransferKind, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        switch (kind, effect) {
        case (.reaper, .send(.reap(let request, let epoch), cluster.own, let ticket)):
            serveOwn(request, under: epoch, ticket, at: now, into: &effects)
        case (.generations, _):
            reaping.carryOut(ofKeeper: effect, at: now, into: &effects)
        default:
            handoff.carryOut(effect, of: kind, at: now, into: &effects)
        }
    }

    /// Serves a request that the leader of a round has for its own node, without a message.
    private func serveOwn(
        _ request: ReapRequest, under epoch: RingEpoch, _ ticket: TransferTicket, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        if let task = responder.serve(request, under: epoch, at: now, into: &effects) {
            return handoff.submit(task, .transfer(.reaper, ticket), at: now, into: &effects)
        }
        for effect in machines.receive(.failed(ticket), by: .reaper, at: now) {
            route(effect, of: .reaper, at: now, into: &effects)
        }
    }

    /// Tells the store when its last damaged partition was restored, or has left this node. A revalidation has to end
    /// first, because the loss is what makes it begin again after a restart.
    private func forgetLossIfRestored(into effects: inout Effects<ControlEffect>) {
        guard handoff.inventory?.mayLackRecords == true, machines.inbound.damaged.isEmpty,
            !machines.generations.isRevalidating
        else { return }
        handoff.inventory?.mayLackRecords = false
        effects.emit(.forgetLoss)
    }
}
