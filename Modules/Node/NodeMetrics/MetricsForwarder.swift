import CoreMetrics
import Synchronization

/// Passes the metrics of a node to a backend of swift-metrics, under the names of the ``MetricCatalogue``.
///
/// A histogram becomes a timer, which gets each duration, because the backend has buckets of its own. Counters and
/// gauges are taken from snapshots, so that they cost the backend nothing while a request is served.
final class MetricsForwarder: Sendable {
    private struct SeriesID: Hashable {
        let name: String
        let labels: [String]
    }

    private struct Published {
        var counters: [SeriesID: (counter: Counter, total: Double)] = [:]
        var gauges: [SeriesID: Gauge] = [:]
    }

    /// The timers by ``RequestClass/index``.
    let requestTimers: [Timer]
    let tableTimers: [Timer]
    let commandTimers: [Timer]
    let commitTimer: Timer
    private let factory: any MetricsFactory
    private let published = Mutex(Published())

    init(to factory: any MetricsFactory, tableOperations: [String]) {
        func timer(_ metric: Metric, _ labels: [String]) -> Timer {
            Timer(
                label: metric.name, dimensions: Array(zip(metric.labels, labels)), preferredDisplayUnit: .seconds,
                factory: factory)
        }
        self.factory = factory
        requestTimers = RequestClass.all.map { timer(MetricCatalogue.requestDuration, $0.labels) }
        tableTimers = tableOperations.map { timer(TableCalls.duration, [$0]) }
        commandTimers = MetricsRecorder.databaseLabels.map { timer(MetricCatalogue.commandDuration, [$0]) }
        commitTimer = timer(MetricCatalogue.commitDuration, [])
    }

    /// Advances the counters and sets the gauges. Destroys the gauges, and the counters of tables, that are gone.
    func publish(_ snapshot: MetricsSnapshot) {
        published.withLock { published in
            var gauges: [SeriesID: Gauge] = [:]
            for (metric, series) in snapshot.families {
                if metric.namesTables {
                    for id in published.counters.keys where id.name == metric.name {
                        guard !series.contains(where: { $0.labels == id.labels }) else { continue }
                        published.counters.removeValue(forKey: id)?.counter.destroy()
                    }
                }
                for series in series {
                    guard case .number(let number) = series.value else { continue }
                    let id = SeriesID(name: metric.name, labels: series.labels)
                    let dimensions = Array(zip(metric.labels, series.labels))
                    if metric.kind == .counter {
                        let (counter, total) =
                            published.counters[id]
                            ?? (Counter(label: metric.name, dimensions: dimensions, factory: factory), 0)
                        if number > total { counter.increment(by: Int64(exactly: number - total) ?? 0) }
                        published.counters[id] = (counter, max(number, total))
                    } else {
                        let gauge =
                            published.gauges.removeValue(forKey: id)
                            ?? Gauge(label: metric.name, dimensions: dimensions, factory: factory)
                        gauge.record(number)
                        gauges[id] = gauge
                    }
                }
            }
            for gauge in published.gauges.values {
                gauge.destroy()
            }
            published.gauges = gauges
        }
    }
}
