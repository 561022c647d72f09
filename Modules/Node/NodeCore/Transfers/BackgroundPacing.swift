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

/// Applies the decisions of the `TransferPacer`: keeps batches small, and other nodes' requests until a pause ends.
///
/// The sender paces a transfer, because a new node has few requests of its own.
final class BackgroundPacing {
    private(set) var pacer: TransferPacer
    private var effects = Effects<TransferPacer.Effect>()
    private var waiting: [WaitingRequest] = []

    init(floor: Int) {
        pacer = TransferPacer(floor: floor)
    }

    /// Passes an event to the pacer, and returns its effects.
    func receive(_ event: TransferPacer.Event, at now: Instant) -> [TransferPacer.Effect] {
        pacer.receive(event, at: now, into: &effects)
        return effects.takeAll()
    }

    /// Handles the pacer's deadline, and returns its effects.
    func expire(at now: Instant) -> [TransferPacer.Effect] {
        pacer.expire(at: now, into: &effects)
        return effects.takeAll()
    }

    /// Returns whether there is a pause, and the request reads enough to wait for its end.
    func delays(_ request: HandoffRequest) -> Bool {
        switch request {
        case .pull, .bulk, .inspect(.cells, _), .inspect(.list, _), .inspect(.load, _): pacer.isPaused
        case .offer, .offerDigest, .deliver, .inspect, .direct, .reap: false
        }
    }

    /// Keeps a request until the pause ends. Returns `false` if too many wait already.
    func postpone(_ request: WaitingRequest) -> Bool {
        guard waiting.count < WaitingRequest.limit else { return false }
        waiting.append(request)
        return true
    }

    /// Removes all requests that wait, and returns them.
    func takeWaiting() -> [WaitingRequest] {
        defer { waiting = [] }
        return waiting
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
            return .scan(partitions, from: from, limit: min(limit, allowed / WorkCost.offeredEntry))
        case .inspect(.load(let entries, let byteLimit)):
            return .inspect(.load(entries, byteLimit: min(byteLimit, allowed)))
        case .compare, .compareDigest, .merge, .mergeBulk, .scanHints, .loadHinted, .dropHints, .dropEntries,
            .clearDirty, .preload, .inspect, .scrub, .reaping:
            return task
        }
    }
}
