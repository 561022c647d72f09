import ReplicaHandoff
import Ring
import StateMachines

/// A request of another node that waits for the end of a pause.
struct WaitingRequest {
    /// The maximum number of waiting requests. Each node sends at most one pull, one query and the
    /// requests of one bulk copy at a time.
    static let limit = 64

    let request: HandoffRequest
    let node: NodeID
    let caller: ControlCaller
}

/// The sender paces a transfer, because a new node has few requests of its own.
extension ControlPlane {
    /// Passes an event to the pacer.
    func notifyPacer(
        _ event: TransferPacer.Event, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        pacer.receive(event, at: now, into: &pacerEffects)
        carryOutPacing(at: now, into: &effects)
    }

    func carryOutPacing(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard !pacerEffects.isEmpty else { return }
        for effect in pacerEffects.takeAll() {
            notifyTransfers(.paused(effect == .pause), at: now, into: &effects)
            guard effect == .resume else { continue }
            // All of them are served, so that none starves. The next pause is longer for it.
            let requests = waitingRequests
            waitingRequests = []
            for waiting in requests {
                serveNow(waiting.request, from: waiting.node, waiting.caller, at: now, into: &effects)
            }
        }
    }

    /// Keeps a request until the pause ends.
    func postpone(_ request: WaitingRequest, into effects: inout Effects<ControlEffect>) {
        if waitingRequests.count < WaitingRequest.limit {
            waitingRequests.append(request)
        } else {
            effects.emit(.answerHandoff(.busy, request.caller))
        }
    }

    /// Returns a task whose batch is not larger than the pacer allows.
    func paced(_ task: StorageTask, at now: Instant) -> StorageTask {
        let allowed = pacer.batchByteLimit(at: now)
        switch task {
        case .pull(var request, let refused, let heldCount):
            request.byteLimit = min(request.byteLimit, allowed)
            return .pull(request, refused: refused, heldCount: heldCount)
        case .bulk(var request):
            guard case .read(let range, let byteLimit) = request.step else { return task }
            request.step = .read(range, byteLimit: min(byteLimit, allowed, HandoffLimits.batchBytes))
            return .bulk(request)
        case .loadEntries(let entries, let byteLimit):
            return .loadEntries(entries, byteLimit: min(byteLimit, allowed))
        case .scan(let partitions, let from, let limit):
            // The drops of a listing share one commit with the writes of clients.
            return .scan(partitions, from: from, limit: min(limit, allowed / Self.offeredEntryCost))
        case .inspect(.load(let entries, let byteLimit)):
            return .inspect(.load(entries, byteLimit: min(byteLimit, allowed)))
        case .compare, .compareDigest, .merge, .mergeBulk, .scanHints, .loadHinted, .dropHints, .dropEntries,
            .clearDirty, .preload, .inspect, .scrub, .reaping:
            return task
        }
    }

    /// Tells the pacer of the bytes that a step of a bulk copy scans. Those that it sends count again, with the answer.
    func chargePacer(for task: StorageTask, at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard case .bulk(let request) = task, case .read(_, let byteLimit) = request.step else { return }
        // At least a twelfth of them is sent, so scanning is charged at most as much as sending.
        notifyPacer(.worked(byteCount: byteLimit / 24), at: now, into: &effects)
    }

    /// Tells the pacer of a backup's read, which has waited for the end of a pause. If other work has extended that
    /// pause meanwhile, the read does not count, because two backups could otherwise take turns extending it forever.
    func chargePacer(forBackupOf byteCount: Int, at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard pacer.nextDeadline ?? now <= now else { return }
        pacer.expire(at: now, into: &pacerEffects)
        carryOutPacing(at: now, into: &effects)
        notifyPacer(.backedUp(byteCount: byteCount), at: now, into: &effects)
    }

    /// Tells the pacer what the store has read for a transfer. Only work that stops during a pause counts, because
    /// other work could extend the pause forever.
    func chargePacer(
        for answer: StorageAnswer, _ ticket: ControlTicket, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        let byteCount =
            switch (answer, ticket) {
            case (.pulled(let batch), _): batch.storedByteCount
            // Without a read for each entry, a byte costs about half as much.
            case (.bulk(.batch(let entries, _)), _): entries.storedByteCount / 2
            case (.loaded(_, let byteCount), .transfer(.outbound, _)): byteCount
            case (.loaded(_, let byteCount), .transfer(.hints, let ticket)) where transfers.hints.isPushing(ticket):
                byteCount
            case (.scanned(let entries, _), .transfer(.outbound, _)) where areStrays(entries):
                entries.count * Self.droppedEntryCost
            case (.scanned(let entries, _), .transfer(let kind, _)) where kind == .outbound || kind == .hints:
                entries.count * Self.offeredEntryCost
            case (.inspected(.cells(_, _, let entryCount)), _): entryCount * Self.knownEntryCost
            case (.inspected(.listed(let entries, _)), _): entries.count * Self.knownEntryCost
            case (.inspected(.loaded(let entries, _)), _): entries.storedByteCount
            case (.scrubbed(_, _, let byteCount, _), _): byteCount
            default: 0
            }
        notifyPacer(.worked(byteCount: byteCount), at: now, into: &effects)
    }

    /// The number of bytes that cost about as much to send as it costs to offer an entry to its owners.
    private static let offeredEntryCost = 256
    /// The same if the entry is then dropped, which reads its record and writes another one.
    private static let droppedEntryCost = 1536
    /// The number of bytes that cost about as much to send as it costs to list and skip a known entry of a pull.
    static let knownEntryCost = 32
}
