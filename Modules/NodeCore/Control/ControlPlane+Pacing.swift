import ReplicaHandoff
import Ring
import StateMachines

/// A pull of another node that waits for the end of a pause.
struct WaitingPull {
    /// The maximum number of waiting pulls. Each receiver sends one at a time.
    static let limit = 64

    let request: PullRequest
    let node: NodeID
    let caller: ControlCaller
}

/// The sender paces a transfer, because a new node does not know how fast requests were before it joined.
extension ControlPlane {
    /// Passes an event to the pacer.
    mutating func notifyPacer(
        _ event: TransferPacer.Event, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        pacer.receive(event, at: now, into: &pacerEffects)
        carryOutPacing(at: now, into: &effects)
    }

    mutating func carryOutPacing(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard !pacerEffects.isEmpty else { return }
        for effect in pacerEffects.takeAll() {
            notifyTransfers(.paused(effect == .pause), at: now, into: &effects)
            guard effect == .resume else { continue }
            // All of them are served, so that none starves. The next pause is longer for it.
            let pulls = waitingPulls
            waitingPulls = []
            for pull in pulls {
                read(pull, at: now, into: &effects)
            }
        }
    }

    /// Serves a pull, at once or when the pause ends.
    mutating func admit(_ pull: WaitingPull, at now: Instant, into effects: inout Effects<ControlEffect>) {
        if !pacer.isPaused {
            read(pull, at: now, into: &effects)
        } else if waitingPulls.count < WaitingPull.limit {
            waitingPulls.append(pull)
        } else {
            effects.emit(.answerHandoff(.busy, pull.caller))
        }
    }

    /// Checks a pull against the view that all shards use now, and starts its read in the same step.
    private mutating func read(_ pull: WaitingPull, at now: Instant, into effects: inout Effects<ControlEffect>) {
        let view = publisher.adopted
        let refused = view.refusals(of: pull.request, by: pull.node)
        let task = StorageTask.pull(pull.request, refused: refused, heldCount: view.held.count)
        effects.emit(.storage(paced(task, at: now), .request(pull.caller)))
        notifyPacer(.worked(byteCount: pull.request.known.entries.count * Self.knownEntryCost), at: now, into: &effects)
    }

    /// Returns a task whose batch is not larger than the pacer allows.
    func paced(_ task: StorageTask, at now: Instant) -> StorageTask {
        let allowed = pacer.batchByteLimit(at: now)
        switch task {
        case .pull(var request, let refused, let heldCount):
            request.byteLimit = min(request.byteLimit, allowed)
            return .pull(request, refused: refused, heldCount: heldCount)
        case .loadEntries(let entries, let byteLimit):
            return .loadEntries(entries, byteLimit: min(byteLimit, allowed))
        case .scan(let partitions, let from, let limit):
            // The drops of all concurrent pushes may share one commit with the writes of clients.
            let share = allowed / Self.offeredEntryCost / max(configuration.outbound.concurrency, 1)
            return .scan(partitions, from: from, limit: min(limit, max(share, 1)))
        case .compare, .merge, .scanHints, .loadHinted, .dropHints, .dropEntries, .clearDirty:
            return task
        }
    }

    /// Tells the pacer what the store has read for a transfer. Only work that stops during a pause counts, because
    /// other work could extend the pause forever.
    mutating func chargePacer(
        for answer: StorageAnswer, _ ticket: ControlTicket, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        let byteCount =
            switch (answer, ticket) {
            case (.pulled(let batch), _): batch.storedByteCount
            case (.loaded(_, let byteCount), .transfer(.outbound, _)): byteCount
            case (.loaded(_, let byteCount), .transfer(.hints, let ticket)) where transfers.hints.isPushing(ticket):
                byteCount
            case (.scanned(let entries, _), .transfer(let kind, _)) where kind != .inbound:
                entries.count * Self.offeredEntryCost
            default: 0
            }
        notifyPacer(.worked(byteCount: byteCount), at: now, into: &effects)
    }

    /// The number of bytes that cost about as much to send as it costs to offer an entry to its owners and drop it.
    private static let offeredEntryCost = 256
    /// The number of bytes that cost about as much to send as it costs to list and skip a known entry of a pull.
    private static let knownEntryCost = 32
}
