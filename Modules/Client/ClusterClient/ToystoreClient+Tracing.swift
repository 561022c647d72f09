import Coordinator
import RPC
import RequestTracing
import Tracing

extension ToystoreClient {
    /// Sends a request within a span, if the current task has a service context and the program has a tracer.
    ///
    /// - Parameter send: Sends the request with this trace context.
    func traced(
        _ request: @autoclosure () -> KeyRequest, _ send: (TraceCarrier?) async throws(ClientFailure) -> Answer
    ) async throws(ClientFailure) -> Answer {
        guard let context = ServiceContext.current else { return try await send(nil) }
        let name = RequestSpan.name(of: request())
        guard let span = RequestSpan(name, kind: .client, in: context, of: InstrumentationSystem.tracer) else {
            return try await send(nil)
        }
        span.describe(operation: name, inCluster: configuration.clusterName)
        do throws(ClientFailure) {
            let answer = try await send(span.carrier)
            span.describe(server: answer.node)
            span.end(answer.response.map { SpanOutcome(of: $0) } ?? .error("malformed"))
            return answer
        } catch {
            span.end(error.spanOutcome)
            throw error
        }
    }
}

extension ClientFailure {
    fileprivate var spanOutcome: SpanOutcome {
        switch self {
        case .failed(let failure): SpanOutcome(failure)
        case .unreachable: .error("unreachable")
        case .noAnswer: .error("unanswered")
        case .malformedAnswer: .error("malformed")
        case .busy: .error("busy")
        case .tooLarge: .error("too-large")
        case .invalid: .error("invalid")
        case .cancelled: .error("cancelled")
        case .closed: .error("closed")
        }
    }
}
