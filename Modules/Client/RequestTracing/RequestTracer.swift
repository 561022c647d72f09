import Coordinator
import Tracing

/// Decides which requests a node traces, and starts their spans. All listeners and shards of a node share one.
package final class RequestTracer: Sendable {
    private let tracer: any Tracer
    private let sampler: TraceSampler
    private let node: String
    private let cluster: String

    /// Creates the tracer of a node, or returns `nil` if tracing is off or the program does not have a tracer.
    package init?(_ configuration: TracingConfiguration, node: String, cluster: String) {
        let tracer = configuration.tracer ?? InstrumentationSystem.tracer
        guard !(tracer is NoOpTracer) else { return nil }
        switch configuration.sampling {
        case .off: return nil
        case .requested: sampler = TraceSampler(fraction: 0, limit: configuration.limit)
        case .fraction(let fraction): sampler = TraceSampler(fraction: fraction, limit: configuration.limit)
        }
        self.tracer = tracer
        self.node = node
        self.cluster = cluster
    }

    /// Whether it traces any requests that come without a trace context.
    package var drawsSamples: Bool { sampler.fraction > 0 }

    /// Returns the context in which to trace a client's request, or `nil` if it is not to be traced.
    ///
    /// - Parameter carrier: The trace context that the client has sent, if any.
    package func context(ofClient carrier: TraceCarrier?) -> ServiceContext? {
        guard let carrier else { return sampler.drawsNext() && admitsTrace() ? .topLevel : nil }
        // A proxy sends `traceparent` with every request. Those that it does not sample must not use up the limit.
        guard carrier.traceParent?.isSampled != false, let context = context(ofPeer: carrier) else { return nil }
        return admitsTrace() ? context : nil
    }

    /// Returns the context in which to continue the trace of another node, or `nil` if the tracer cannot read it.
    package func context(ofPeer carrier: TraceCarrier) -> ServiceContext? {
        var context = ServiceContext.topLevel
        tracer.extract(carrier, into: &context, using: CarrierFields())
        return context.isEmpty ? nil : context
    }

    /// Counts a request against ``TracingConfiguration/limit``, and returns whether it may be traced.
    package func admitsTrace() -> Bool {
        sampler.admits(at: .now)
    }

    /// Starts a span of this node, or returns `nil` if the tracer does not record it.
    package func startSpan(_ name: String, kind: SpanKind, in context: ServiceContext) -> RequestSpan? {
        let span = RequestSpan(name, kind: kind, in: context, of: tracer)
        span?.set(.node, to: node)
        return span
    }

    /// Starts the span of a get, a put or a delete that this node serves for a client.
    package func startSpan(ofOperation name: String, kind: SpanKind, in context: ServiceContext) -> RequestSpan? {
        let span = startSpan(name, kind: kind, in: context)
        span?.describe(operation: name, inCluster: cluster)
        return span
    }
}
