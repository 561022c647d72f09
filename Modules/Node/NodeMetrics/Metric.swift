/// An entry of the ``MetricCatalogue``: the name and meaning of a metric, and where its values come from.
package struct Metric: Sendable {
    /// The type of a metric, in the terms of Prometheus.
    package enum Kind: String, Sendable {
        /// A number that only grows while the node runs.
        case counter
        /// A number that describes the present.
        case gauge
        /// A distribution of durations.
        case histogram
    }

    /// The name. That of a counter ends with `_total`.
    package let name: String
    /// The type.
    package let kind: Kind
    /// The meaning, as plain text without quotation marks, backslashes or line breaks.
    package let help: String
    /// The names of the labels.
    package var labels: [String] = []
    /// Returns the current series; none if the value is not known.
    let read: @Sendable (MetricSources) -> [Series]

    /// The unit with which the name ends, or `nil` if the metric is a number of things, or is 0 or 1.
    package var unit: String? { ["seconds", "bytes", "ratio"].first { familyName.hasSuffix("_\($0)") } }

    /// The name without the suffix of a counter.
    var familyName: String { kind == .counter ? String(name.dropLast("_total".count)) : name }
}

/// Everything that the metrics of one snapshot are read from.
struct MetricSources {
    let recorder: MetricsRecorder
    /// The latencies by ``RequestClass/index``. They are read once, so that counters and histograms agree.
    let requests: [LatencyDistribution]
    let node: NodeReadings?
    let process: ProcessReadings?
}

/// The value of a metric for one combination of labels.
struct Series: Sendable {
    enum Value: Sendable {
        case number(Double)
        case distribution(LatencyDistribution)
    }

    /// The values of the metric's labels, in their order.
    let labels: [String]
    let value: Value
}

extension Series {
    /// Creates a series with a number, or returns `nil` if that is not known.
    init?(_ labels: [String] = [], _ reading: some MetricValue) {
        guard let number = reading.metricValue else { return nil }
        self.init(labels: labels, value: .number(number))
    }
}

// MARK: - Declaring metrics

extension Metric {
    /// Returns the counter of an event.
    static func counter(_ name: String, _ help: String, of event: CountedEvent) -> Metric {
        Metric(name: name, kind: .counter, help: help) {
            [Series(labels: [], value: .number(Double($0.recorder.count(of: event))))]
        }
    }

    /// Returns a counter of several events, which a label tells apart.
    static func counter(
        _ name: String, _ help: String, by label: String, _ events: [(String, CountedEvent)]
    ) -> Metric {
        Metric(name: name, kind: .counter, help: help, labels: [label]) { sources in
            events.compactMap { Series([$0], sources.recorder.count(of: $1)) }
        }
    }

    /// Returns a counter that a state machine or the store keeps.
    static func counter(
        _ name: String, _ help: String, _ read: @escaping @Sendable (NodeReadings) -> some MetricValue
    ) -> Metric {
        Metric(name: name, kind: .counter, help: help) { $0.node.flatMap { Series([], read($0)) }.map { [$0] } ?? [] }
    }

    /// Returns a gauge without labels.
    static func gauge(
        _ name: String, _ help: String, _ read: @escaping @Sendable (NodeReadings) -> some MetricValue
    ) -> Metric {
        gauge(name, help, labels: []) { [Series([], read($0))] }
    }

    /// Returns a gauge with labels.
    static func gauge(
        _ name: String, _ help: String, labels: [String], _ read: @escaping @Sendable (NodeReadings) -> [Series?]
    ) -> Metric {
        Metric(name: name, kind: .gauge, help: help, labels: labels) { $0.node.map(read)?.compactMap(\.self) ?? [] }
    }

    /// Returns a metric of the process.
    static func process(
        _ kind: Kind, _ name: String, _ help: String, _ read: @escaping @Sendable (ProcessReadings) -> some MetricValue
    ) -> Metric {
        Metric(name: name, kind: kind, help: help) { $0.process.flatMap { Series([], read($0)) }.map { [$0] } ?? [] }
    }
}
