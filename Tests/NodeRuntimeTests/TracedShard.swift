import Causality
import Coordinator
import Hashing
import InMemoryTracing
import NodeRequests
import RequestTracing
import Ring
import StateMachines
import Storage
import Testing
import Tracing

@testable import NodeRuntime

/// The shard of node a, which owns every key together with b and c, and its spans. The test plays the store and the
/// other nodes, and passes the time.
struct TracedShard {
    let tracer = InMemoryTracer()
    let tracing: ShardTracing
    /// The requests that the shard has sent, with the names of their receivers.
    private(set) var sent: [(node: String, call: CallID, trace: TraceCarrier?)] = []
    /// The calls to the local store.
    private(set) var stored: [CallID] = []
    private var machine: RequestShard
    private var now = Clock.now()
    /// A key whose writes a coordinates.
    let key: ByteBuffer

    static func id(_ name: String) -> NodeID { NodeID(high: 1, low: UInt64(name.utf8.first ?? 0)) }

    init() throws {
        var tracingConfiguration = TracingConfiguration()
        tracingConfiguration.tracer = tracer
        tracing = ShardTracing(tracer: try #require(RequestTracer(tracingConfiguration, node: "a", cluster: "toys")))
        var membership = Membership()
        for name in ["a", "b", "c"] {
            membership.merge(
                Member(
                    id: Self.id(name), name: name, host: "127.0.0.1", port: 7400, state: .up,
                    holdings: .all(of: RingConfiguration.standard.partitions)))
        }
        let view = ClusterView(ring: HashRing(membership, configuration: .standard), own: Self.id("a"), unreachable: [])
        let keys = (0...).lazy.map { ByteBuffer(string: "secret \($0)") }
        key = try #require(
            keys.first {
                view.ring.replicas(of: view.ring.partition(of: view.ring.tokenSpace.token(of: $0)))[0] == view.ownIndex
            })
        var configuration = ShardConfiguration()
        configuration.isTraced = true
        configuration.isHedging = false
        machine = RequestShard(configuration: configuration, view: view)
    }

    /// The finished spans in the order of their ends, each as `name peer outcome`.
    var spans: [String] {
        tracer.finishedSpans.map { span in
            let texts = ["toystore.peer", "toystore.outcome", "toystore.missing"].compactMap { name -> String? in
                if case .string(let text) = span.attributes.get(name) { text } else { nil }
            }
            return ([span.operationName] + texts).joined(separator: " ")
        }
    }

    /// Whether every span has ended, and no request is remembered.
    var isAtRest: Bool {
        tracer.activeSpans.isEmpty && tracing.requests.isEmpty && tracing.callers.isEmpty && !tracing.isActive
    }

    /// Passes a client's request to the shard.
    mutating func serve(_ request: KeyRequest, isTraced: Bool = true) {
        var carrier = TraceCarrier()
        carrier[InMemoryTracer.traceIDKey] = "trace"
        carrier[InMemoryTracer.spanIDKey] = "client"
        let event = RequestEvent.request(request, from: .connection(1, requestID: 1))
        tracing.begin(event, with: isTraced ? carrier : nil)
        receive(event)
    }

    /// Answers the last request to a node.
    mutating func answer(_ response: PeerResponse, from node: String) throws {
        receive(.replicaResponse(try #require(sent.last { $0.node == node }).call, response))
    }

    mutating func receive(_ event: RequestEvent) {
        var effects = Effects<RequestEffect>()
        tracing.note(event)
        machine.receive(event, at: now, into: &effects)
        carryOut(effects.takeAll())
    }

    mutating func wait(_ duration: Duration) {
        // The tracing reads the real clock, so the shard's must not be behind it.
        now = max(now, Clock.now()).advanced(by: duration)
        var effects = Effects<RequestEffect>()
        machine.expire(at: now, into: &effects)
        carryOut(effects.takeAll())
        tracing.sweep(at: now, of: machine)
    }

    private mutating func carryOut(_ effects: [RequestEffect]) {
        let machine = machine
        for effect in effects {
            tracing.note(effect, of: machine)
            switch effect {
            case .send(let request, let node, let call):
                _ = tracing.send(request, to: node, call: call, of: machine) { call, trace in
                    sent.append((node == Self.id("b") ? "b" : "c", call, trace))
                    return true
                }
            case .store(let call, _), .load(let call, _, _, _): stored.append(call)
            default: break
            }
        }
    }
}
