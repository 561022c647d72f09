/// A reading that can be the value of a counter or a gauge.
protocol MetricValue: Sendable {
    /// The value, or `nil` if it is not known. The series is then absent, because 0 would be a false statement.
    var metricValue: Double? { get }
}

extension Int: MetricValue {
    var metricValue: Double? { Double(self) }
}

extension UInt64: MetricValue {
    var metricValue: Double? { Double(self) }
}

extension Double: MetricValue {
    var metricValue: Double? { isFinite ? self : nil }
}

extension Bool: MetricValue {
    var metricValue: Double? { self ? 1 : 0 }
}

extension Duration: MetricValue {
    var metricValue: Double? { self / .seconds(1) }
}

extension Optional: MetricValue where Wrapped: MetricValue {
    var metricValue: Double? { self?.metricValue }
}
