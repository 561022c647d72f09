import ClusterMessages
import CoreMetrics
import NodeControl
import Synchronization

/// The counters and histograms of one node, which its observations add to.
///
/// Any thread can record. For a plain key, that takes no lock and allocates nothing, unless swift-metrics does.
package final class MetricsRecorder: Sendable {
    /// More stripes would slow down each scrape, and few machines have so many event loops that they are contended.
    private static let stripeLimit = 8
    /// The number of ticks that the latencies in ``load`` go back.
    static let loadWindow = 10
    /// The last one is for the commands that need no database.
    static let databaseLabels: [String] = (0..<16).map { String($0) } + ["none"]

    private let events = AtomicCounters(count: CountedEvent.allCases.count)
    let requests: LatencyHistograms
    let tableCalls: TableCalls
    let databases: UsageMeters = UsageMeters(of: .database)
    package let tables: UsageMeters = UsageMeters(of: .table)
    /// The share of databases and tables in the ``load``.
    private let callLoad: Mutex<LoadSummary> = Mutex(LoadSummary())
    private let callLatencies: LatencyHistograms = LatencyHistograms(count: 1, stripes: 1)
    let commits = LatencyHistograms(count: 1, stripes: 1)
    /// The latencies of all requests as they were at the last ticks, oldest first.
    private let history = Mutex([LatencyDistribution()])
    private let forwarder: MetricsForwarder?

    /// Creates a recorder for a node with this number of shards. `factory` gets the metrics too; `nil` stands for the
    /// one that the program has bootstrapped, if any.
    package init(shards: Int, factory: (any MetricsFactory)?, tableOperations: [String] = []) {
        tableCalls = TableCalls(operations: tableOperations)
        requests = LatencyHistograms(count: RequestClass.all.count, stripes: min(max(shards, 1), Self.stripeLimit))
        let factory = factory ?? MetricsSystem.factory
        forwarder =
            factory is NOOPMetricsHandler ? nil : MetricsForwarder(to: factory, tableOperations: tableCalls.operations)
    }

    // MARK: - Recording

    /// Counts an event, or several of the same kind.
    package func count(_ event: CountedEvent, times: Int = 1) {
        events.add(UInt64(clamping: times), at: event.rawValue)
    }

    /// Counts a request, and records its latency.
    package func record(_ request: AnsweredRequest) {
        let index = RequestClass(operation: request.operation, interface: request.interface, outcome: request.outcome)
            .index
        requests.record(nanoseconds: request.nanoseconds, in: index, thread: request.shard)
        forwarder?.requestTimers[index].recordNanoseconds(request.nanoseconds)
        if let outcome = request.atomicOutcome { count(CountedEvent(outcome)) }
    }

    /// Counts a call of DynamoDB's interface, and returns its outcome for the meters of its ``tables``.
    @discardableResult
    package func record(
        tableCall operation: String, isWrite: Bool, errorType: String?, status: Int, nanoseconds: Int64
    ) -> CallOutcome {
        let result = TableCalls.Result(errorType: errorType, status: status)
        let index = tableCalls.record(operation, with: result, nanoseconds: nanoseconds)
        forwarder?.tableTimers[index].recordNanoseconds(nanoseconds)
        addToLoad(result.outcome, isWrite: isWrite, nanoseconds: nanoseconds)
        return result.outcome
    }

    /// Counts a command of the atomic Redis port. One without a database is not a part of the ``load``.
    package func record(command outcome: CallOutcome, in database: Int?, isWrite: Bool, nanoseconds: Int64?) {
        let index = database ?? Self.databaseLabels.count - 1
        databases.record(outcome, nanoseconds: nanoseconds, for: Self.databaseLabels[index], exists: true)
        if let nanoseconds { forwarder?.commandTimers[index].recordNanoseconds(nanoseconds) }
        if database != nil { addToLoad(outcome, isWrite: isWrite, nanoseconds: nanoseconds) }
    }

    private func addToLoad(_ outcome: CallOutcome, isWrite: Bool, nanoseconds: Int64?) {
        callLoad.withLock { load in
            if isWrite { load.puts &+= 1 } else { load.gets &+= 1 }
            if outcome.isFailure { load.failures &+= 1 }
        }
        if let nanoseconds { callLatencies.record(nanoseconds: nanoseconds) }
    }

    /// Records the duration of a commit of the store.
    func recordCommit(nanoseconds: Int64) {
        commits.record(nanoseconds: nanoseconds)
        forwarder?.commitTimer.recordNanoseconds(nanoseconds)
    }

    /// Moves the window of ``load`` and ``usage``. Call it once a second.
    package func tick() {
        databases.tick()
        tables.tick()
        let latencies = allLatencies
        history.withLock { history in
            if history.count == Self.loadWindow { history.removeFirst() }
            history.append(latencies)
        }
    }

    // MARK: - Reading

    /// Returns how often an event has happened.
    package func count(of event: CountedEvent) -> UInt64 {
        events[event.rawValue]
    }

    private var allLatencies: LatencyDistribution { requests.total.adding(callLatencies.total) }

    /// The databases and the busiest tables that have had requests in about the last ten seconds.
    package var usage: [DataUsage] { databases.recent.filter { $0.name != Self.databaseLabels.last } + tables.recent }

    /// The requests for all kinds of data since the start, and the latencies of about the last ten seconds.
    package var load: LoadSummary {
        var load = callLoad.withLock { $0 }
        for (request, latencies) in zip(RequestClass.all, requests.distributions) where latencies.nanoseconds > 0 {
            let count = latencies.count
            if request.operation == .get { load.gets &+= count } else { load.puts &+= count }
            if request.outcome.isFailure { load.failures &+= count }
        }
        // The earlier state is read first, so that the later one includes it.
        let earlier = history.withLock { $0[0] }
        let recent = allLatencies.since(earlier)
        func microseconds(_ share: Double) -> UInt64 { recent.quantile(share).map { UInt64(max($0 / 1000, 1)) } ?? 0 }
        load.p50Microseconds = microseconds(0.5)
        load.p99Microseconds = microseconds(0.99)
        return load
    }

    /// Returns all metrics as they are now. Those of `node` or `process` have no series if that is `nil`.
    package func snapshot(node: NodeReadings?, process: ProcessReadings?) -> MetricsSnapshot {
        MetricsSnapshot(MetricSources(recorder: self, requests: requests.distributions, node: node, process: process))
    }

    /// Whether there is a backend of swift-metrics, so that ``forward(_:)`` has to be called.
    package var isForwarding: Bool { forwarder != nil }

    /// Passes the counters and gauges to the backend of swift-metrics. `nil` stands for a node that has stopped, and
    /// removes its gauges.
    package func forward(_ node: NodeReadings?) {
        // The process is that of the program, which measures it if it wants to.
        forwarder?.publish(snapshot(node: node, process: nil))
    }
}
