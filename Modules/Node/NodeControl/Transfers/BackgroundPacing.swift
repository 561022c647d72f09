import NodeRequests
import ReplicaSync
import Ring
import StateMachines

/// Applies the decisions of the ``DutyCycle``: while there are requests, it keeps batches small, and lets this node
/// send or store one at a time.
final class BackgroundPacing {
    /// The number of entries in a listing while there are requests. Their drops share one commit with clients' writes.
    private static let listingLimit = 256
    /// The size from which a delivery is a step. A few hints do not wait.
    private static let largeDeliveryBytes: Int = DutyCycle.batchByteLimit / 2

    var cycle: DutyCycle
    var steps: StepQueue = StepQueue()

    init(floor: Int) {
        cycle = DutyCycle(floor: floor)
    }

    /// Returns whether a request reads or writes enough to take its turn.
    func isStep(_ request: HandoffRequest) -> Bool {
        switch request {
        case .pull, .bulk, .inspect(.cells, _), .inspect(.list, _), .inspect(.load, _): true
        case .deliver(let entries, _): entries.storedByteCount >= Self.largeDeliveryBytes
        case .offer, .offerDigest, .inspect, .direct, .reap: false
        }
    }

    /// Removes and returns the step whose turn it is, if any.
    func takeDueStep(at now: Instant) -> StepQueue.Step? {
        guard cycle.pauseEnd == nil, steps.running == nil || !cycle.hasRequests(at: now) else { return nil }
        return steps.takeFirst()
    }

    /// Notes that the store gets the task of a step.
    func beginStep(_ task: ControlTicket, at now: Instant) {
        if steps.running == nil { cycle.beginStep(at: now) }
        steps.begin(task)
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
