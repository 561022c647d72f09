import CoreMetrics
import StateMachines

/// The metrics of a client in a backend of swift-metrics. `ClusterClient.md` lists them.
struct ClientMetrics: Sendable {
    enum Operation: Int, CaseIterable {
        case get, put, delete
    }

    /// The timers by operation, for successes and for failures.
    private let durations: [(ok: Timer, error: Timer)]
    private let retries: Counter
    private let hedges: Counter
    private let unroutedRequests: Counter

    /// Creates the metrics in a backend, or else in the one that the program has bootstrapped. Returns `nil` if there
    /// is neither.
    init?(factory: (any MetricsFactory)?) {
        let factory = factory ?? MetricsSystem.factory
        if factory is NOOPMetricsHandler { return nil }
        func timer(_ operation: Operation, _ outcome: String) -> Timer {
            Timer(
                label: "toystore_client_request_duration_seconds",
                dimensions: [("operation", "\(operation)"), ("outcome", outcome)], preferredDisplayUnit: .seconds,
                factory: factory)
        }
        durations = Operation.allCases.map { (timer($0, "ok"), timer($0, "error")) }
        retries = Counter(label: "toystore_client_retries_total", factory: factory)
        hedges = Counter(label: "toystore_client_hedges_total", factory: factory)
        unroutedRequests = Counter(label: "toystore_client_unrouted_requests_total", factory: factory)
    }

    func record(_ operation: Operation, since start: Instant, isSuccess: Bool) {
        let timers = durations[operation.rawValue]
        (isSuccess ? timers.ok : timers.error).recordNanoseconds(start.nanoseconds(to: .now))
    }

    func countRetry() { retries.increment() }
    func countHedge() { hedges.increment() }
    func countUnroutedRequest() { unroutedRequests.increment() }
}
