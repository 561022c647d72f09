import ReplicaHandoff
import Ring
import StateMachines
import Storage

/// Sorts what arrives in the frames of handoff, and from the store, by the part of the control plane that it is for.
///
/// The released protocol carries repair, reaping, listings and operators' commands in these frames too (`PeerQuestion`
/// in `ReplicaHandoff`). All of that work passes here, so this is also where its steps are timed.
struct HandoffRouter {
    let cluster: ClusterState
    let background: BackgroundWork
    let listing: ListingService
    let pacing: BackgroundPacing

    // MARK: - Requests of other nodes

    /// Serves a request, now or at the end of a pause.
    func serve(
        _ request: HandoffRequest, from node: NodeID, _ caller: ControlCaller, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        if !pacing.delays(request) {
            serveNow(request, from: node, caller, at: now, into: &effects)
        } else if !pacing.postpone(WaitingRequest(request: request, node: node, caller: caller)) {
            effects.emit(.answerHandoff(.busy, caller))
        }
    }

    /// Checks a request against the view that all shards use, and starts its task in the same step. Under the latest
    /// view, a shard could still acknowledge writes without a new owner after that owner has read this node's copy. The
    /// store carries out tasks in order, after all earlier operations.
    private func serveNow(
        _ request: HandoffRequest, from node: NodeID, _ caller: ControlCaller, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        let (view, reaping) = (cluster.publisher.adopted, background.reaping)
        var task: StorageTask?
        switch request {
        case .pull(let pull):
            guard pull.partitions.capacity == view.partitionCount, view.agrees(with: pull) else { break }
            var refused = view.refusals(of: pull, by: node)
            // A new holder must not take a copy that may lack votes for one of those that it needs.
            refused.formUnion(pull.partitions.filtered { cluster.view.isCatchingUp($0) })
            task = .pull(pull, refused: refused, heldCount: view.held.count)
        case .bulk(let bulk):
            if view.canAnswer(bulk, of: node) { task = .bulk(bulk) }
        case .offer(let offer):
            reaping.noteHandover(by: node, at: now)
            if view.canConfirm(offer.partition, at: offer.epoch) { task = .compare(offer) }
        case .offerDigest(let offer):
            reaping.noteHandover(by: node, at: now)
            if view.canConfirm(offer.partition, at: offer.epoch) { task = .compareDigest(offer) }
        case .deliver(let entries, let epoch):
            reaping.noteHandover(by: node, at: now)
            if !reaping.isInStep(entries) {
                cluster.exchange(with: node, at: now, into: &effects)
            } else if entries.allSatisfy({ view.canConfirm($0.partition(in: view), at: epoch) }) {
                task = .merge(entries)
            }
        case .inspect(let query, let epoch):
            if case .keys(let scan) = query {
                return listing.beginScan(scan, under: epoch, for: .peer(caller), at: now, into: &effects)
            }
            if view.canAnswer(query) || view.canAnswer(query, asHolderUnder: epoch) { task = query.task }
        case .reap(let request, let epoch):
            task = background.responder.serve(request, under: epoch, at: now, into: &effects)
        case .direct(let command, _):
            background.notify(.directed(command), at: now, into: &effects)
            return effects.emit(.answerHandoff(.delivered, caller))
        }
        guard let task else { return effects.emit(.answerHandoff(.differentView(view.epoch), caller)) }
        background.handoff.submit(pacing.paced(task, at: now), .request(caller), at: now, into: &effects)
    }

    // MARK: - Results

    /// Passes a node's response to what waits for it; `nil` if the request or the response was lost.
    func peerAnswered(
        _ response: HandoffResponse?, for ticket: ControlTicket, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        switch ticket {
        case .transfer(let kind, let ticket):
            guard let response else { return background.notify(.failed(ticket), kind, at: now, into: &effects) }
            // A repair or a revalidation merges these objects next.
            if case .loaded = CopyQuery.reply(in: response).answer { endStep(at: now, into: &effects) }
            let event = TransferEvent.answered(ticket, response, byteCount: response.transferredByteCount)
            background.notify(event, kind, at: now, into: &effects)
        case .listing(let requester):
            listing.pass(KeyScan.reply(in: response ?? .failed), to: requester, at: now, into: &effects)
        case .request:
            break  // Only tasks of the store have such a ticket.
        }
    }

    /// Passes the store's answer to what waits for it.
    func storeAnswered(
        _ answer: StorageAnswer, for ticket: ControlTicket, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        if isStep(answer, for: ticket) { endStep(at: now, into: &effects) }
        switch ticket {
        case .transfer(let kind, let ticket):
            if kind == .outbound { background.handoff.preloadStrays(in: answer, into: &effects) }
            background.notify(.stored(ticket, answer), kind, at: now, into: &effects)
        case .request(let caller):
            if case .pulled(let batch) = answer, isInDoubt(batch, at: now, into: &effects) {
                return effects.emit(.answerHandoff(.busy, caller))
            }
            let response = HandoffResponse(background.responder.completingSurvey(in: answer))
            effects.emit(.answerHandoff(response, caller))
        case .listing(let requester):
            listing.endScan(with: KeyScan.reply(ofStore: answer).answer, for: requester, at: now, into: &effects)
        }
    }

    /// Returns whether the store may have forgotten a vote before it read a batch, and has the node catch up if so.
    private func isInDoubt(_ batch: PulledBatch, at now: Instant, into effects: inout Effects<ControlEffect>) -> Bool {
        let (view, forgettings) = (cluster.view, background.machines.store?.forgettings ?? 0)
        guard forgettings > 0 else { return false }
        background.storeHasForgotten(forgettings, at: now, into: &effects)
        let partitions = cluster.publisher.adopted
        return batch.entries.contains { view.isCatchingUp($0.partition(in: partitions), forgettings: forgettings) }
    }

    // MARK: - Pauses

    /// Ends the pause if it is time.
    func expire(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard pacing.cycle.endPause(at: now) else { return }
        background.notify(.paused(false), at: now, into: &effects)
        // All of them are served, so that none starves.
        for waiting in pacing.takeWaiting() {
            serveNow(waiting.request, from: waiting.node, waiting.caller, at: now, into: &effects)
        }
    }

    /// Begins a pause if a step of background work calls for one.
    func endStep(at now: Instant, into effects: inout Effects<ControlEffect>) {
        if pacing.cycle.endStep(at: now) { background.notify(.paused(true), at: now, into: &effects) }
    }

    /// Returns whether the store has read for work that stops during a pause. Other work would cause one pause after
    /// another.
    private func isStep(_ answer: StorageAnswer, for ticket: ControlTicket) -> Bool {
        switch (answer, ticket) {
        case (.pulled, _), (.bulk(.batch), _), (.scrubbed, _): true
        case (.inspected(.cells), _), (.inspected(.listed), _), (.inspected(.loaded), _): true
        case (.loaded, .transfer(.outbound, _)), (.scanned, .transfer(.outbound, _)), (.scanned, .transfer(.hints, _)):
            true
        case (.loaded, .transfer(.hints, let ticket)): background.machines.hints.isPushing(ticket)
        default: false
        }
    }
}
