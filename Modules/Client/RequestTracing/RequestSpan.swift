import Causality
import Coordinator
import StateMachines
import Tracing

/// A span that a tracer records, with the attributes and outcomes that Toystore uses. It must be ended exactly once.
package struct RequestSpan: Sendable {
    /// The attributes of spans: those of OpenTelemetry's semantic conventions, and a few of our own. There is none for
    /// keys or values.
    package enum Attribute: String, Sendable {
        /// Always `toystore`.
        case system = "db.system.name"
        /// The name of the cluster.
        case namespace = "db.namespace"
        /// `get`, `put` or `delete`.
        case operation = "db.operation.name"
        /// The outcome, if it is an error.
        case errorType = "error.type"
        /// The host of the node that was called.
        case serverAddress = "server.address"
        /// The port of the node that was called.
        case serverPort = "server.port"
        /// The method of an HTTP request.
        case httpMethod = "http.request.method"
        /// The template of an HTTP request's path.
        case httpRoute = "http.route"
        /// The status of an HTTP response.
        case httpStatus = "http.response.status_code"
        /// The name of the node that has made the span.
        case node = "toystore.node"
        /// The name of the member that was called, or for which a hint was stored.
        case peer = "toystore.peer"
        /// The ``SpanOutcome/name`` of the outcome.
        case outcome = "toystore.outcome"
        /// The names of the members whose answers a failed request lacked, separated by commas.
        case missing = "toystore.missing"
    }

    private let span: any Span
    private let tracer: any Tracer

    /// Starts a span, or returns `nil` if the tracer does not record it.
    package init?(_ name: String, kind: SpanKind, in context: ServiceContext, of tracer: any Tracer) {
        let span = tracer.startSpan(name, context: context, ofKind: kind)
        guard span.isRecording else {
            span.end()
            return nil
        }
        self.span = span
        self.tracer = tracer
    }

    /// The context of the span's children in this process.
    package var context: ServiceContext { span.context }

    /// The context of the span's children in another process.
    package var carrier: TraceCarrier {
        var carrier = TraceCarrier()
        tracer.inject(context, into: &carrier, using: CarrierFields())
        return carrier
    }

    /// Sets an attribute.
    package func set(_ attribute: Attribute, to value: some SpanAttributeConvertible) {
        span.attributes[attribute.rawValue] = value
    }

    /// Sets the attributes of a database operation. The name of the cluster is empty if it is not known.
    package func describe(operation: String, inCluster cluster: String) {
        set(.system, to: "toystore")
        set(.operation, to: operation)
        if !cluster.isEmpty {
            set(.namespace, to: cluster)
        }
    }

    /// Sets the address of the node that was called.
    package func describe(server: Endpoint) {
        set(.serverAddress, to: server.host)
        set(.serverPort, to: server.port)
    }

    /// Sets the attributes of an HTTP request that a node has received.
    package func describe(httpMethod: String, route: String) {
        set(.httpMethod, to: httpMethod)
        set(.httpRoute, to: route)
        span.attributes["url.scheme"] = "http"
    }

    /// Ends the span.
    package func end(_ outcome: SpanOutcome) {
        set(.outcome, to: outcome.name)
        if !outcome.missing.isEmpty {
            set(.missing, to: outcome.missing.joined(separator: ","))
        }
        if outcome.isError {
            set(.errorType, to: outcome.name)
            span.setStatus(SpanStatus(code: .error))
        }
        span.end()
    }

    /// Returns the name of a request's span and of its operation: `get`, `put` or `delete`.
    package static func name(of request: KeyRequest) -> String {
        switch request {
        case .get: "get"
        case .put, .atomic: request.isDelete ? "delete" : "put"
        }
    }
}
