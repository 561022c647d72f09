import Causality
import Coordinator
import NodeRequests
import RequestTracing
import Ring
import StateMachines
import Storage
import Tracing

/// The children of a request's span: calls to other nodes, operations of the local store, and hints.
extension ShardTracing {
    /// Ends the spans of the calls whose outcome an event reports.
    func note(_ event: RequestEvent) {
        switch event {
        case .replicaResponse(let call, let response):
            end(call, SpanOutcome(response), asksTime: response.isTime)
        case .loaded(let call, let result): end(call, SpanOutcome(result))
        case .matched(let call): end(call, SpanOutcome(PeerResponse.same))
        case .prepared(let call, .refused(let refusal)): end(call, SpanOutcome(refusal))
        case .committed(let call, let failure): end(call, failure == nil ? .success("stored") : .error("storage"))
        case .lost(let node):
            for call in requests.values.flatMap(\.calls) where call.node == node {
                end(call.id, .error("connection-lost"), asksTime: call.asksTime)
            }
        default: break
        }
    }

    /// Starts or ends a span for an effect. Messages to other nodes go through ``send(_:to:call:of:_:)``.
    func note(_ effect: RequestEffect, of shard: RequestShard) {
        switch effect {
        case .reply(let response, let caller):
            respond(to: caller, SpanOutcome(of: response))
        case .answerPeer(let response, let caller):
            if !response.isTime { respond(to: caller, SpanOutcome(response)) }
        case .followUp(let caller):
            followedUp = caller
        case .load(let call, _, _, _):
            begin("storage.read", call: call, of: shard)
        case .store(_, .hint(let recipient, _, _)):
            let span = startSpan("storage.hint", kind: .internal, for: followedUp)
            span?.set(.peer, to: shard.view.member(recipient)?.name ?? recipient.description)
            span?.end(.success("queued"))
        case .store(let call, _):
            if call == .ignored {
                startSpan("storage.repair", kind: .internal, for: followedUp)?.end(.success("queued"))
            } else {
                begin("storage.write", call: call, of: shard)
            }
        default:
            break
        }
    }

    /// Sends a request to another node, within a span if it belongs to a traced request. Returns whether it was sent.
    ///
    /// - Parameter transmit: Sends the request with this ID and trace context, and returns whether it has.
    func send(
        _ request: PeerRequest, to node: NodeID, call: CallID, of shard: RequestShard,
        _ transmit: (CallID, TraceCarrier?) -> Bool
    ) -> Bool {
        guard let caller = call == .ignored ? followedUp : shard.caller(of: call),
            let span = startSpan(request.spanName, kind: .client, for: caller)
        else { return transmit(call, nil) }
        let member = shard.view.member(node)
        span.set(.peer, to: member?.name ?? node.description)
        if let member {
            span.describe(server: member.endpoint)
        }
        // A question for the time is answered at once, so a span at the other node would not tell anything.
        let asksTime = request == .time
        let id = call == .ignored ? nextIgnoredCall() : call
        guard transmit(id, asksTime ? nil : span.carrier) else {
            span.end(.error("not-sent"))
            return false
        }
        add(Call(id: id, span: span, node: node, asksTime: asksTime), to: caller)
        return true
    }

    /// Returns an ID for a read repair. The shard gives all of them the same one, so their answers would be alike.
    private func nextIgnoredCall() -> CallID {
        lastIgnoredCall = lastIgnoredCall % .max + 1
        return .ignored(number: lastIgnoredCall)
    }

    private func startSpan(_ name: String, kind: SpanKind, for caller: Caller?) -> RequestSpan? {
        guard let caller, let parent = requests[caller]?.span else { return nil }
        return tracer.startSpan(name, kind: kind, in: parent.context)
    }

    /// Starts the span of an operation of the local store.
    private func begin(_ name: String, call: CallID, of shard: RequestShard) {
        guard let caller = shard.caller(of: call), let span = startSpan(name, kind: .internal, for: caller) else {
            return
        }
        add(Call(id: call, span: span), to: caller)
    }

    private func add(_ call: Call, to caller: Caller) {
        callers[call.id] = caller
        requests[caller]?.calls.append(call)
        requests[caller]?.latest = (call.id, Clock.now())
    }

    /// Ends the span of the oldest such call, if it is traced.
    private func end(_ id: CallID, _ outcome: @autoclosure () -> SpanOutcome, asksTime: Bool = false) {
        guard let caller = callers[id], var calls = requests[caller]?.calls,
            let index = calls.firstIndex(where: { $0.id == id && $0.asksTime == asksTime })
        else { return }
        calls.remove(at: index).span.end(outcome())
        requests[caller]?.calls = calls
        if !calls.contains(where: { $0.id == id }) {
            callers[id] = nil
        }
    }
}

extension PeerRequest {
    /// The name of the request's spans, at its sender and at its receiver.
    var spanName: String {
        switch self {
        case .read: "replica.read"
        case .store(_, _, .write, _): "replica.write"
        case .store(_, _, .fallback, _): "replica.fallback"
        case .store(_, _, .repair, _): "replica.repair"
        case .coordinate: "coordinator.write"
        case .time: "coordinator.time"
        }
    }
}

extension PeerResponse {
    fileprivate var isTime: Bool {
        if case .time = self { true } else { false }
    }
}

extension ClusterView {
    fileprivate func member(_ node: NodeID) -> Member? {
        ring.index(of: node).map { ring.members[Int($0)] }
    }
}

extension SpanOutcome {
    fileprivate init(_ loaded: Result<Object?, StorageFailure>) {
        self =
            switch loaded {
            case .success(let object): SpanOutcome(PeerResponse.copy(object))
            case .failure(.damaged): .error("damaged")
            case .failure(.busy): .error("busy")
            case .failure: .error("storage")
            }
    }

    fileprivate init(_ refusal: StoreRefusal) {
        self =
            switch refusal {
            case .preconditionFailed: SpanOutcome(RequestFailure.preconditionFailed)
            case .overLimit: .error("over-limit")
            case .busy, .suspended, .reapedLately, .needsMajority: .error("busy")
            case .tooLate: .error("too-late")
            case .otherGeneration: .error("different-view")
            case .storage: .error("storage")
            }
    }
}
