import RequestTracing
import Tracing

/// The tracer of `toystore-node`: it propagates W3C Trace Context, records every span that it starts, and passes each
/// finished one to a closure. `RequestTracer` decides which requests get spans.
package struct NodeTracer: Tracer {
    /// The span of a context, the `tracestate` of its trace, which is passed on unchanged, and whether the span is one
    /// of another process.
    private enum Key: ServiceContextKey {
        typealias Value = (span: TraceParent, state: String?, isRemote: Bool)
    }

    private let export: @Sendable (SpanRecord) -> Void

    /// Creates a tracer. `export` is called on the thread that ends a span, so it must not block.
    package init(export: @escaping @Sendable (SpanRecord) -> Void) {
        self.export = export
    }

    /// Starts a child of the context's span, or the first span of a new trace.
    package func startSpan<Instant: TracerInstant>(
        _ operationName: String, context: @autoclosure () -> ServiceContext, ofKind kind: SpanKind,
        at instant: @autoclosure () -> Instant, function: String, file fileID: String, line: UInt
    ) -> NodeSpan {
        var context = context()
        var generator = SystemRandomNumberGenerator()
        let parent = context[Key.self]
        let id = TraceParent(childOf: parent?.span, using: &generator)
        context[Key.self] = (id, parent?.state, false)
        let record = SpanRecord(
            name: operationName, kind: kind, traceID: id.traceID, spanID: id.spanID, parentID: parent?.span.spanID,
            start: instant().nanosecondsSinceEpoch, traceFlags: id.flags, traceState: parent?.state,
            hasRemoteParent: parent?.isRemote ?? false)
        return NodeSpan(record, context: context, export: export)
    }

    /// Reads `traceparent` and `tracestate`. Ignores both if the first is not valid.
    package func extract<Carrier, Extract: Extractor>(
        _ carrier: Carrier, into context: inout ServiceContext, using extractor: Extract
    ) where Extract.Carrier == Carrier {
        guard let text = extractor.extract(key: TraceParent.fieldName, from: carrier), let parent = TraceParent(text)
        else { return }
        context[Key.self] = (parent, extractor.extract(key: TraceParent.stateFieldName, from: carrier), true)
    }

    /// Writes `traceparent`, and `tracestate` if the trace has one.
    package func inject<Carrier, Inject: Injector>(
        _ context: ServiceContext, into carrier: inout Carrier, using injector: Inject
    ) where Inject.Carrier == Carrier {
        guard let (span, state, _) = context[Key.self] else { return }
        injector.inject(span.description, forKey: TraceParent.fieldName, into: &carrier)
        if let state {
            injector.inject(state, forKey: TraceParent.stateFieldName, into: &carrier)
        }
    }

    /// Does nothing, because the tracer does not keep finished spans.
    package func forceFlush() {}
}
