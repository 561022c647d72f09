import Coordinator
import DynamoProtocol
import NIOHTTP1
import RequestTracing
import StateMachines
import Tracing

/// The span of a request for keys, from its head to its response. The node's spans are its children.
struct RequestTrace {
    /// `nil` unless the current request is traced.
    private var span: RequestSpan?

    /// The ID of the trace.
    var id: String? { span?.carrier.traceParent?.traceID }

    /// Starts the span of a request, if it is to be traced.
    mutating func begin(_ request: ParsedRequest, _ head: RequestHead, in tracer: RequestTracer) {
        if let route = request.tracedRoute { begin(route: route, head, in: tracer) }
    }

    /// Does the same for a call of DynamoDB's interface.
    mutating func begin(call operation: String, _ head: RequestHead, in tracer: RequestTracer) {
        begin(route: "/", head, in: tracer)
        if let span, DynamoCall.operations.contains(operation) { span.describe(operation: operation, inCluster: "") }
    }

    private mutating func begin(route: String, _ head: RequestHead, in tracer: RequestTracer) {
        let carrier = head.traceParent.flatMap { TraceCarrier(traceParent: $0, traceState: head.traceState) }
        guard let context = tracer.context(ofClient: carrier),
            let span = tracer.startSpan("\(head.method.rawValue) \(route)", kind: .server, in: context)
        else { return }
        // The conventions ask for the path too, but it contains the key.
        span.describe(httpMethod: head.method.rawValue, route: route)
        self.span = span
    }

    /// Calls `serve` in the context of the span, if there is one.
    func withinSpan(_ serve: () -> Void) {
        guard let span else { return serve() }
        ServiceContext.withValue(span.context) { serve() }
    }

    /// Ends the span of a traced request with the status of its response.
    mutating func end(with status: Int) {
        guard let span = span.take() else { return }
        span.set(.httpStatus, to: status)
        span.end(status < 500 ? .success("\(status)") : .error("\(status)"))
    }

    /// Ends the span of a traced request whose connection has ended before the response.
    mutating func abandon() {
        span.take()?.end(.error("abandoned"))
    }
}

extension HTTPAPI {
    /// Serves an operation of a batch. In a traced batch, each operation counts against the limit of traces.
    func withinTraceLimit(_ serve: () -> Void) {
        guard ServiceContext.current != nil, tracer?.admitsTrace() == false else { return serve() }
        ServiceContext.$current.withValue(nil) { serve() }
    }
}

extension ParsedRequest {
    /// The template of the path, or `nil` if requests of this kind are not traced.
    fileprivate var tracedRoute: String? {
        switch self {
        case .get, .put: "/v1/kv/{key}"
        case .batch: "/v1/kv:batch"
        default: nil
        }
    }
}
