import NIOHTTP1
import NodeCore
import RequestTracing
import StateMachines
import Tracing
import WireFormat

/// The span of a request for keys, from its head to its response. The node's spans are its children.
extension HTTPConnection {
    /// Starts the span of a request, if it is to be traced.
    func beginSpan(of request: ParsedRequest, _ head: RequestHead) {
        guard let tracer = api.tracer, let route = request.tracedRoute else { return }
        let carrier = head.traceParent.flatMap { TraceCarrier(traceParent: $0, traceState: head.traceState) }
        guard let context = tracer.context(ofClient: carrier),
            let span = tracer.startSpan("\(head.method.rawValue) \(route)", kind: .server, in: context)
        else { return }
        // The conventions ask for the path too, but it contains the key.
        span.describe(httpMethod: head.method.rawValue, route: route)
        currentRequest.span = span
    }

    /// Ends the span of a traced request with the status of its response.
    func endSpan(with status: Int) {
        guard let span = currentRequest.span.take() else { return }
        span.set(.httpStatus, to: status)
        span.end(status < 500 ? .success("\(status)") : .error("\(status)"))
    }

    /// Ends the span of a traced request whose connection has ended before the response.
    func abandonSpan() {
        currentRequest.span.take()?.end(.error("abandoned"))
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
