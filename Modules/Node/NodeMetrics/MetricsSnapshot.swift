/// The values of all metrics of a node at one time.
package struct MetricsSnapshot: Sendable {
    /// A text format that monitoring systems read.
    package enum Format: Sendable, CaseIterable {
        /// The text format of Prometheus, version 0.0.4.
        case prometheus
        /// OpenMetrics 1.0.
        case openMetrics

        /// The value of `Content-Type` for the format.
        package var contentType: String {
            switch self {
            case .prometheus: "text/plain; version=0.0.4; charset=utf-8"
            case .openMetrics: "application/openmetrics-text; version=1.0.0; charset=utf-8"
            }
        }
    }

    /// Each metric of the catalogue, in its order.
    private(set) var families: [(metric: Metric, series: [Series])]

    init(_ sources: MetricSources) {
        families = MetricCatalogue.all.map { ($0, $0.read(sources)) }
    }

    /// Removes the series of the tables that the reader may not know of.
    package mutating func keepTables(where isVisible: (String) -> Bool) {
        for index in families.indices where families[index].metric.namesTables {
            families[index].series.removeAll { !isVisible($0.labels[0]) }
        }
    }

    /// Returns the metrics as text. A metric without series has only its description.
    package func text(in format: Format) -> String {
        var text = ""
        text.reserveCapacity(32 << 10)
        for (metric, series) in families {
            let name = format == .openMetrics ? metric.familyName : metric.name
            text += "# HELP \(name) \(metric.help)\n# TYPE \(name) \(metric.kind.rawValue)\n"
            if format == .openMetrics, let unit = metric.unit {
                text += "# UNIT \(name) \(unit)\n"
            }
            for series in series {
                Self.write(series, of: metric, to: &text)
            }
        }
        if format == .openMetrics {
            text += "# EOF\n"
        }
        return text
    }

    /// The exported bounds, with their values of the label `le`.
    private static let bounds = LatencyDistribution.exportedBounds.map { ($0, "\(Double($0) / 1e9)") }

    private static func write(_ series: Series, of metric: Metric, to text: inout String) {
        let pairs = zip(metric.labels, series.labels).map { "\($0)=\"\(escaped($1))\"" }
        let labels = pairs.isEmpty ? "" : "{\(pairs.joined(separator: ","))}"
        switch series.value {
        case .number(let number):
            text += "\(metric.name)\(labels) \(Int64(exactly: number)?.description ?? number.description)\n"
        case .distribution(let latencies):
            let bucket = "\(metric.name)_bucket{\((pairs + ["le"]).joined(separator: ","))"
            for (bound, seconds) in bounds {
                text += "\(bucket)=\"\(seconds)\"} \(latencies.count(upTo: bound))\n"
            }
            text += "\(bucket)=\"+Inf\"} \(latencies.count)\n"
            text += "\(metric.name)_sum\(labels) \(Double(latencies.nanoseconds) / 1e9)\n"
            text += "\(metric.name)_count\(labels) \(latencies.count)\n"
        }
    }

    /// Escapes the value of a label. The names of members come from other nodes, and may contain anything.
    private static func escaped(_ value: String) -> String {
        var escaped = ""
        for scalar in value.unicodeScalars {
            switch scalar {
            case "\\": escaped += #"\\"#
            case "\"": escaped += #"\""#
            case "\n": escaped += #"\n"#
            default: escaped.unicodeScalars.append(scalar)
            }
        }
        return escaped
    }
}
