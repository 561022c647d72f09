import Coordinator
import Tracing

/// Lets a tracer read and write the fields of a `TraceCarrier`.
struct CarrierFields: Injector, Extractor {
    func inject(_ value: String, forKey key: String, into carrier: inout TraceCarrier) {
        carrier[key] = value
    }

    func extract(key: String, from carrier: TraceCarrier) -> String? {
        carrier[key]
    }
}

extension TraceCarrier {
    /// Creates the carrier of an HTTP request's fields, or returns `nil` if its `traceparent` is not valid.
    package init?(traceParent: String, traceState: String?) {
        guard let parent = TraceParent(traceParent) else { return nil }
        self.init()
        self[TraceParent.fieldName] = parent.description
        self[TraceParent.stateFieldName] = traceState.flatMap(Self.shortened)
    }

    /// Returns the entries of a `tracestate` that fit into a field, if any. Those of more than 128 bytes are dropped
    /// first, and then the last ones (W3C Trace Context, section 3.3.1.5).
    private static func shortened(_ state: String) -> String? {
        guard state.utf8.count > textByteLimit else { return state.isEmpty ? nil : state }
        var kept = ""
        for entry in state.split(separator: ",") where entry.utf8.count <= 128 {
            let longer = kept.isEmpty ? String(entry) : "\(kept),\(entry)"
            guard longer.utf8.count <= textByteLimit else { break }
            kept = longer
        }
        return kept.isEmpty ? nil : kept
    }

    /// The W3C trace context, or `nil` if the carrier does not have a valid one.
    package var traceParent: TraceParent? {
        self[TraceParent.fieldName].flatMap { TraceParent($0) }
    }
}
