import Causality
import NodeRequests
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines
import Storage

/// Serves the requests of other nodes' background work: checks each, has the store carry it out, and
/// sends the store's answer back.
///
/// | request | from the other node's | checked by |
/// |---|---|---|
/// | `bulk`, `pull` | inbound transfer, as in a join | ``TransferSource`` |
/// | `offer`, `offerDigest`, `deliver` | outbound transfer or hints; `deliver` also from repair | `canConfirm` |
/// | `inspect` | repair or listings | `canAnswer`, ``ListingService`` |
/// | `direct` | operator | nothing |
/// | `reap` | reaper | ``ReapResponder`` |
struct PeerResponder {
    let cluster: ClusterState
    let background: BackgroundWork
    let reapResponder: ReapResponder
    let listing: ListingService

    private var pacing: BackgroundPacing { background.pacing }
    private var source: TransferSource { TransferSource(cluster: cluster, background: background) }

    /// Serves a request, now or in its turn.
    func serve(
        _ request: HandoffRequest, from node: NodeID, _ caller: ControlCaller, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        if !pacing.isStep(request) {
            serveNow(request, from: node, caller, at: now, into: &effects)
        } else if !pacing.steps.add(.request(request, from: node, caller)) {
            effects.emit(.answerHandoff(.busy, caller))
        }
    }

    /// Begins the steps whose turn it is. Each event and each timeout ends with it.
    func beginDueSteps(at now: Instant, into effects: inout Effects<ControlEffect>) {
        while let step = pacing.takeDueStep(at: now) {
            switch step {
            case .request(let request, let node, let caller):
                serveNow(request, from: node, caller, at: now, into: &effects)
            case .batch(let response, let ticket):
                let event: TransferEvent = .answered(ticket, response, byteCount: response.transferredByteCount)
                background.notify(event, .inbound, at: now, into: &effects)
            }
        }
    }

    /// Checks a request, and starts its task in the same step. The store carries out tasks in order, after all earlier
    /// operations.
    private func serveNow(
        _ request: HandoffRequest, from node: NodeID, _ caller: ControlCaller, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        let view: TransferView = cluster.adopted
        // If a check fails, there is no task, and the answer is `differentView`.
        var task: StorageTask?
        switch request {
        case .bulk(let bulk):
            task = source.task(for: bulk, of: node)
        case .pull(let pull):
            task = source.task(for: pull, of: node)
        case .offer(let offer):
            reapResponder.noteHandover(by: node, at: now)
            if view.canConfirm(offer.partition, at: offer.epoch) { task = .compare(offer) }
        case .offerDigest(let offer):
            reapResponder.noteHandover(by: node, at: now)
            if view.canConfirm(offer.partition, at: offer.epoch) { task = .compareDigest(offer) }
        case .deliver(let entries, let epoch):
            reapResponder.noteHandover(by: node, at: now)
            if !isInStep(entries) {
                cluster.exchange(with: node, at: now, into: &effects)
            } else if entries.allSatisfy({ view.canConfirm($0.partition(in: view), at: epoch) }) {
                task = .merge(entries)
                background.machines.noteCopies(from: node, at: now)
            }
        case .inspect(let query, let epoch):
            if case .keys(let scan) = query {
                return listing.beginScan(scan, under: epoch, for: .peer(caller), at: now, into: &effects)
            }
            if view.canAnswer(query) || view.canAnswer(query, asHolderUnder: epoch) { task = query.task }
        case .reap(let request, let epoch):
            task = background.serve(request, under: epoch, at: now, into: &effects)
        case .direct(let command, _):
            background.notify(.directed(command), at: now, into: &effects)
            return effects.emit(.answerHandoff(.delivered, caller))
        }
        guard let task else { return effects.emit(.answerHandoff(.differentView(view.epoch), caller)) }
        if pacing.isStep(request) { pacing.beginStep(.request(caller), at: now) }
        background.emitTask(pacing.paced(task, at: now), .request(caller), at: now, into: &effects)
    }

    /// Sends the store's answer to the node that has asked.
    func respond(
        with answer: StorageAnswer, to caller: ControlCaller, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        if pacing.steps.end(.request(caller)) || pacing.isStep(answer) { background.endStep(at: now, into: &effects) }
        var answer: StorageAnswer = answer
        switch answer {
        case .pulled(let batch) where source.isInDoubt(batch, at: now, into: &effects):
            return effects.emit(.answerHandoff(.busy, caller))
        case .inspected(.surveyed(let survey)):
            answer = .inspected(.surveyed(reapResponder.addingNodeState(to: survey)))
        default:
            break
        }
        effects.emit(.answerHandoff(HandoffResponse(answer), caller))
    }

    /// Ends the pause if it is time.
    func expire(at now: Instant, into effects: inout Effects<ControlEffect>) {
        if pacing.cycle.endPause(at: now) { background.notify(.paused(false), at: now, into: &effects) }
    }

    /// Returns whether the store can merge entries from another node. If not, one of the two may have gone back in
    /// time, which an exchange shows.
    private func isInStep(_ entries: [TransferEntry]) -> Bool {
        entries.allSatisfy { $0.generation.overlaps(cluster.view.generation) } || PlantedBug.oldCopyIsMerged.isPlanted
    }
}
