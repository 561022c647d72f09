import NodeControl
import NodeMetrics
import RPC

/// The subscribers to the observations of a node: of its state machines, its store, its connections and its start.
///
/// The node's log and its metrics are the first subscribers. Subscribers are called on the thread that makes the
/// observation, often once for each request, so they must return quickly. The observations of one thread arrive in
/// order.
package struct NodeObservers: Sendable {
    /// A function that receives one observation.
    package typealias Subscriber = @Sendable (ServerObservation) -> Void

    // The log and the metrics are not closures, because calling those would take longer than counting a request.
    let log: ObservationLogger?
    private let metrics: MetricsRecorder?
    private var subscribers: [Subscriber] = []
    /// See ``ServerConfiguration/onOperatorNeeded``.
    var onOperatorNeeded: (@Sendable (String) -> Void)?

    /// Creates a list without subscribers.
    package init() {
        (log, metrics) = (nil, nil)
    }

    /// Creates a list that begins with a node's log and its metrics.
    init(log: ObservationLogger, metrics: MetricsRecorder) {
        self.log = log
        self.metrics = metrics
    }

    /// Adds a subscriber after the existing ones.
    package mutating func subscribe(_ subscriber: @escaping Subscriber) {
        subscribers.append(subscriber)
    }

    /// Passes an observation to every subscriber.
    package func observe(_ observation: ServerObservation) {
        switch observation {
        // These occur for each request, and are never logged.
        case .request(let request): metrics?.record(request)
        case .http(let observation): metrics?.record(observation)
        case .node, .siblings, .start, .message, .rpc, .redis:
            log?.note(observation)
            metrics?.note(observation)
        }
        for subscriber in subscribers {
            subscriber(observation)
        }
    }

    /// Passes an answered request to every subscriber. Without one, it makes no observation of it, which is large.
    func observe(_ request: AnsweredRequest) {
        if subscribers.isEmpty { metrics?.record(request) } else { observe(.request(request)) }
    }

    /// Passes an observation of the state machines or of the store to every subscriber.
    func observe(_ observation: NodeObservation) {
        observe(.node(observation))
    }

    /// Counts an event that is not an observation, and so does not reach the subscribers.
    func count(_ event: CountedEvent) {
        metrics?.count(event)
    }

    /// Counts a command that the Redis server has refused, or does not know.
    package func countRedisRefusal() {
        count(.redisRefusal)
    }

    /// The observer for listeners and connections.
    var rpc: RPCObserver {
        { observe(.rpc($0)) }
    }
}
