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

/// Applies the decisions of the ``DutyCycle``: keeps batches small, and other nodes' requests until a pause ends.
///
/// The sender paces a transfer, because a new node has few requests of its own.
final class BackgroundPacing {
    /// The number of entries in a listing while there are requests. Their drops share one commit with clients' writes.
    private static let listingLimit = 256

    var cycle: DutyCycle
    private var waiting: [WaitingRequest] = []

    init(floor: Int) {
        cycle = DutyCycle(floor: floor)
    }

    /// Returns whether there is a pause, and the request reads enough to wait for its end.
    func delays(_ request: HandoffRequest) -> Bool {
        switch request {
        case .pull, .bulk, .inspect(.cells, _), .inspect(.list, _), .inspect(.load, _): cycle.pauseEnd != nil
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

    /// Returns whether the store has read for work that stops during a pause, so that a step of that work ends. Other
    /// work would cause one pause after another.
    ///
    /// - Parameters:
    ///   - kind: The machine that has asked, or `nil` for another node.
    ///   - isPush: Whether the machine sends a whole partition.
    func isStep(_ answer: StorageAnswer, of kind: TransferKind? = nil, isPush: Bool = false) -> Bool {
        switch answer {
        case .pulled, .bulk(.batch), .scrubbed, .inspected(.cells), .inspected(.listed), .inspected(.loaded): true
        case .scanned: kind == .outbound || kind == .hints
        case .loaded: isPush
        default: false
        }
    }

    /// Returns whether a response has objects that a repair or a revalidation merges next, which is a step too.
    func isStep(_ response: HandoffResponse) -> Bool {
        if case .inspected(.loaded) = response { true } else { false }
    }

    /// Returns a task whose batch is small if there are requests.
    func paced(_ task: StorageTask, at now: Instant) -> StorageTask {
        guard cycle.hasRequests(at: now) else { return task }
        let allowed = DutyCycle.batchByteLimit
        switch task {
        case .pull(var request, let refused, let heldCount):
            request.byteLimit = min(request.byteLimit, allowed)
            return .pull(request, refused: refused, heldCount: heldCount)
        case .bulk(var request):
            guard case .read(let range, let byteLimit) = request.step else { return task }
            request.step = .read(range, byteLimit: min(byteLimit, allowed))
            return .bulk(request)
        case .loadEntries(let entries, let byteLimit):
            return .loadEntries(entries, byteLimit: min(byteLimit, allowed))
        case .scan(let partitions, let from, let limit):
            return .scan(partitions, from: from, limit: min(limit, Self.listingLimit))
        case .inspect(.load(let entries, let byteLimit)):
            return .inspect(.load(entries, byteLimit: min(byteLimit, allowed)))
        case .compare, .compareDigest, .merge, .mergeBulk, .scanHints, .loadHinted, .dropHints, .dropEntries,
            .clearDirty, .preload, .inspect, .scrub, .reaping:
            return task
        }
    }
}
