import ReplicaHandoff
import Ring
import StateMachines

/// Sorts what arrives in the frames of handoff, and from the store, by the part of the control plane that it is for.
///
/// The released protocol carries repair, reaping, listings and operators' commands in these frames too (`PeerQuestion`
/// in `ReplicaHandoff`). All of that work passes here, so this is also where it is charged to the pacer.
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
            guard pull.partitions.capacity == view.partitionCount else { break }
            task = .pull(pull, refused: view.refusals(of: pull, by: node), heldCount: view.held.count)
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
            if view.canAnswer(query) { task = query.task }
        case .reap(let request, let epoch):
            task = reaping.admit(request, under: epoch, at: now, into: &effects)
        case .direct(let command, _):
            background.notify(.directed(command), at: now, into: &effects)
            return effects.emit(.answerHandoff(.delivered, caller))
        }
        guard let task else { return effects.emit(.answerHandoff(.differentView(view.epoch), caller)) }
        let paced = pacing.paced(task, at: now)
        background.handoff.submit(paced, .request(caller), at: now, into: &effects)
        charge(WorkCost.of(paced), at: now, into: &effects)
    }

    // MARK: - Results

    /// Passes a node's response to what waits for it; `nil` if the request or the response was lost.
    func deliver(
        _ response: HandoffResponse?, for ticket: ControlTicket, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        switch ticket {
        case .transfer(let kind, let ticket):
            guard let response else { return background.notify(.failed(ticket), kind, at: now, into: &effects) }
            charge(WorkCost.of(response), at: now, into: &effects)
            let event = TransferEvent.answered(ticket, response, byteCount: response.transferredByteCount)
            background.notify(event, kind, at: now, into: &effects)
        case .listing(let requester):
            listing.pass(KeyScan.reply(in: response ?? .failed), to: requester, at: now, into: &effects)
        case .request:
            break  // Only tasks of the store have such a ticket.
        }
    }

    /// Passes the store's answer to what waits for it.
    func deliver(
        stored answer: StorageAnswer, for ticket: ControlTicket, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        let cost = WorkCost.of(answer, for: ticket, background.handoff)
        switch ticket {
        case .transfer(let kind, let ticket):
            if kind == .outbound { background.handoff.preloadStrays(in: answer, into: &effects) }
            charge(cost, at: now, into: &effects)
            background.notify(.stored(ticket, answer), kind, at: now, into: &effects)
        case .request(let caller):
            charge(cost, at: now, into: &effects)
            effects.emit(.answerHandoff(HandoffResponse(background.reaping.forPeer(answer)), caller))
        case .listing(let requester):
            listing.endScan(with: KeyScan.reply(ofStore: answer).answer, for: requester, at: now, into: &effects)
        }
    }

    // MARK: - Pauses

    func notifyPacer(_ event: TransferPacer.Event, at now: Instant, into effects: inout Effects<ControlEffect>) {
        carryOut(pacing.receive(event, at: now), at: now, into: &effects)
    }

    /// Ends the pause if it is time.
    func expire(at now: Instant, into effects: inout Effects<ControlEffect>) {
        carryOut(pacing.expire(at: now), at: now, into: &effects)
    }

    /// Tells the pacer of a backup's read, which has waited for the end of a pause. If other work has extended that
    /// pause meanwhile, the read does not count, because two backups could otherwise take turns extending it forever.
    func chargeBackup(of byteCount: Int, at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard pacing.pacer.nextDeadline ?? now <= now else { return }
        expire(at: now, into: &effects)
        notifyPacer(.backedUp(byteCount: byteCount), at: now, into: &effects)
    }

    private func charge(_ cost: Int, at now: Instant, into effects: inout Effects<ControlEffect>) {
        if cost > 0 { notifyPacer(.worked(byteCount: cost), at: now, into: &effects) }
    }

    private func carryOut(
        _ changes: [TransferPacer.Effect], at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        for change in changes {
            background.notify(.paused(change == .pause), at: now, into: &effects)
            guard change == .resume else { continue }
            // All of them are served, so that none starves. The next pause is longer for it.
            for waiting in pacing.takeWaiting() {
                serveNow(waiting.request, from: waiting.node, waiting.caller, at: now, into: &effects)
            }
        }
    }
}
