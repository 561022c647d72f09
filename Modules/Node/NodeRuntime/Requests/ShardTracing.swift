import Coordinator
import NodeRequests
import RequestTracing
import StateMachines
import Tracing

/// The spans of one request shard, made from the events that it gets and the effects that it emits. The state machine
/// does not know which requests are traced, so it treats all of them alike.
///
/// A request's span ends with its response. The request is remembered longer, because a write continues with its last
/// replica and its hints, and a read with its repairs. Used only on the shard's event loop.
final class ShardTracing {
    /// The most requests that are traced at a time. Further ones are served without spans.
    static let requestLimit = 1024
    private static let sweepInterval = Duration.milliseconds(100)
    /// How long after a request's last call its answer is still recorded, if the shard no longer waits for it.
    private static let patience = Duration.seconds(1)

    /// A request to another node or an operation of the local store, with its span.
    struct Call {
        var id: CallID
        var span: RequestSpan
        /// `nil` for the local store.
        var node: NodeID?
        /// Whether it asks for a coordinator's time. Such a call has the same ID as the write that is forwarded.
        var asksTime = false
    }

    /// A request that is being traced.
    struct TracedRequest {
        var span: RequestSpan
        var hasResponse = false
        /// The calls that have not been answered, the oldest first.
        var calls: [Call] = []
        /// The latest call, by which the shard is asked whether the request is over.
        var latest: (id: CallID, time: Instant)?
    }

    let tracer: RequestTracer
    var requests: [Caller: TracedRequest] = [:]
    /// The requests of the calls that have not been answered.
    var callers: [CallID: Caller] = [:]
    /// The request to which the next hints and read repairs belong.
    var followedUp: Caller?
    /// The number of the last call for which the shard does not want an answer.
    var lastIgnoredCall: UInt32 = 0
    /// The time at which ``sweep(at:of:)`` has to be called; `nil` if no request is traced.
    private(set) var nextSweep: Instant?

    init(tracer: RequestTracer) {
        self.tracer = tracer
    }

    /// Whether any request is traced. If not, the shard's events and effects are of no interest.
    var isActive: Bool { nextSweep != nil }

    /// Starts the span of a request from this process, in the context of its task.
    func begin(_ request: KeyRequest, from caller: Caller, in context: ServiceContext) {
        begin(caller) {
            tracer.startSpan(ofOperation: RequestSpan.name(of: request), kind: .internal, in: context)
        }
    }

    /// Starts the span of a request that came over a connection, if it is to be traced.
    func begin(_ event: RequestEvent, with carrier: TraceCarrier?) {
        switch event {
        case .request(let request, let caller):
            guard let context = tracer.context(ofClient: carrier) else { return }
            let name = RequestSpan.name(of: request)
            begin(caller) { tracer.startSpan(ofOperation: name, kind: .server, in: context) }
        case .replicaRequest(let request, let caller):
            guard let carrier, let context = tracer.context(ofPeer: carrier) else { return }
            let name = request.spanName
            begin(caller) { tracer.startSpan(name, kind: .server, in: context) }
        default:
            break
        }
    }

    private func begin(_ caller: Caller, _ startSpan: () -> RequestSpan?) {
        // The sender has used the ID of a request again.
        forget(caller)
        guard requests.count < Self.requestLimit, let span = startSpan() else { return }
        requests[caller] = TracedRequest(span: span)
        nextSweep = nextSweep ?? Clock.now().advanced(by: Self.sweepInterval)
    }

    /// Ends the span of a request that has its response.
    func respond(to caller: Caller, _ outcome: @autoclosure () -> SpanOutcome) {
        guard let request = requests[caller], !request.hasResponse else { return }
        request.span.end(outcome())
        requests[caller]?.hasResponse = true
        if request.latest == nil {
            forget(caller)
        }
    }

    /// Forgets the requests that are over, if that is due.
    func sweep(at now: Instant, of shard: RequestShard) {
        guard let due = nextSweep, due <= now else { return }
        for (caller, request) in requests where request.hasResponse {
            guard let latest = request.latest, shard.caller(of: latest.id) == nil else { continue }
            if request.calls.isEmpty || latest.time.advanced(by: Self.patience) <= now {
                forget(caller)
            }
        }
        nextSweep = requests.isEmpty ? nil : now.advanced(by: Self.sweepInterval)
    }

    /// Ends all spans, because the shard stops.
    func stop() {
        for caller in requests.keys {
            forget(caller)
        }
        nextSweep = nil
    }

    private func forget(_ caller: Caller) {
        guard let request = requests.removeValue(forKey: caller) else { return }
        for call in request.calls {
            callers[call.id] = nil
            call.span.end(.error("unanswered"))
        }
        if !request.hasResponse {
            request.span.end(.error("abandoned"))
        }
    }
}
