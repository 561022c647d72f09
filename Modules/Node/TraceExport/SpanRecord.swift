import Logging
import RequestTracing
import Tracing

/// A finished span.
package struct SpanRecord: Sendable {
    var name: String
    var kind: SpanKind
    var traceID: String
    var spanID: String
    /// `nil` for the first span of a trace.
    var parentID: String?
    /// In nanoseconds since 1970.
    var start: UInt64
    /// In nanoseconds.
    var duration: UInt64 = 0
    var isError = false
    var attributes = SpanAttributes()
    /// The flags of `traceparent`, and `tracestate`.
    var traceFlags: UInt8 = 1
    var traceState: String?
    /// Whether the parent is a span of another process.
    var hasRemoteParent = false

    /// Logs the span as one line. Its message is the span's name, and its fields are `trace_id`, `span_id`, `kind`,
    /// `duration_ms` and `outcome`, and `parent_id`, `peer` and `missing` if the span has them.
    package func log(to logger: Logger, level: Logger.Level) {
        logger.log(level: level, "\(name)", metadata: fields)
    }

    private var fields: Logger.Metadata {
        var fields: Logger.Metadata = [
            "trace_id": "\(traceID)", "span_id": "\(spanID)", "kind": "\(kind)",
            "duration_ms": .stringConvertible(Double(duration / 1000) / 1000),
        ]
        fields["parent_id"] = parentID.map { .string($0) }
        for (name, attribute) in [("outcome", RequestSpan.Attribute.outcome), ("peer", .peer), ("missing", .missing)] {
            if case .string(let text) = attributes.get(attribute.rawValue) {
                fields[name] = .string(text)
            }
        }
        return fields
    }
}
