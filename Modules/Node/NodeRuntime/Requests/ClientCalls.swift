import Coordinator
import NodeControl
import NodeMetrics
import NodeRequests
import StateMachines

/// The requests of clients that a shard has not answered yet. It counts each response, and passes it to its recipient.
///
/// A shard answers each request by its deadline, so no row stays for long. Used only on the shard's event loop.
final class ClientCalls {
    enum Recipient: Sendable {
        case completion(@Sendable (KeyResponse) -> Void)
        case series(any SeriesCaller, tag: Int)
    }

    private struct Row {
        let recipient: Recipient
        /// `nil` for a request of the node itself.
        let pending: PendingRequest?
    }

    private let shard: Int
    private let observers: NodeObservers
    private let time: ClusterTime
    private var rows: SlotTable<Row> = SlotTable(capacity: 1 << 16)
    /// The last responses, which are all for this caller, and have not been passed on.
    private var responses: [TaggedResponse] = []
    private var caller: (any SeriesCaller)?
    /// The time of the first response since the last ``flush()``. Later ones count with the same.
    private var now: Instant?

    init(shard: Int, observers: NodeObservers, time: ClusterTime) {
        self.shard = shard
        self.observers = observers
        self.time = time
    }

    /// Adds a request, and returns its name for the shard. If there is no room, fails it and returns `nil`.
    func add(_ request: KeyRequest, via interface: RequestInterface, for recipient: Recipient, at now: Instant)
        -> Caller?
    {
        if interface == .groups { observers.count(.internalRequest) }
        let pending: PendingRequest? = interface == .groups ? nil : PendingRequest(request, via: interface, at: now)
        if let slot = rows.insert(Row(recipient: recipient, pending: pending)) { return .client(slot.rawValue) }
        recipient.receive(.failed(.busy(retryAfterMilliseconds: 100)))
        return nil
    }

    /// Ends a request. A caller of a series gets its responses together, at the latest with the next ``flush()``.
    func reply(_ response: consuming KeyResponse, to name: Caller) {
        guard case .client(let slot) = name, let row = rows.remove(SlotID(rawValue: slot)) else { return }
        if let pending = row.pending { observe(response, to: pending) }
        switch row.recipient {
        case .completion(let completion):
            completion(response)
        case .series(let next, let tag):
            if next !== caller {
                passResponses()
                caller = next
            }
            responses.append(TaggedResponse(response, tag: tag))
        }
    }

    func flush() {
        passResponses()
        now = nil
    }

    /// Fails all requests, because the shard has stopped.
    func abandon() {
        for slot in rows.ids {
            rows.remove(slot)?.recipient.receive(.failed(.timeout(required: 1, available: 0, outcome: .unknown)))
        }
    }

    private func observe(_ response: KeyResponse, to request: PendingRequest) {
        let end: Instant = now ?? Clock.now()
        now = end
        observers.observe(request.answered(with: response, by: shard, at: end))
        if case .found(let object) = response, let read = SiblingRead(of: object, at: time.milliseconds()) {
            observers.observe(.siblings(read))
        }
    }

    private func passResponses() {
        guard let caller = caller.take() else { return }
        caller.receive(responses)
        responses.removeAll(keepingCapacity: true)
    }
}

extension ClientCalls.Recipient {
    /// Passes a response on at once.
    func receive(_ response: KeyResponse) {
        switch self {
        case .completion(let completion): completion(response)
        case .series(let caller, let tag): caller.receive([TaggedResponse(response, tag: tag)])
        }
    }
}
