import NIOCore
import RedisCommands
import RequestTracing
import Tracing

/// The span of a command for keys, from when it is parsed until its reply is written. The node's spans are its
/// children. It is a class, so that a command without a span only has room for a reference.
final class CommandSpan {
    private let span: RequestSpan
    private let tracer: RequestTracer

    /// Starts the span of a command, or returns `nil` if it is not to be traced. The protocol cannot carry a trace
    /// context, so only the tracer's sample decides.
    init?(of command: Command, named name: ByteBuffer, by tracer: RequestTracer) {
        guard case .keys = command, let context = tracer.context(ofClient: nil),
            let span = tracer.startSpan(ofOperation: name.keyword.uppercased(), kind: .server, in: context)
        else { return nil }
        self.span = span
        self.tracer = tracer
    }

    /// Runs `body` in the span's context. A command can have many keys, so the requests for all but the first count
    /// against the limit of traces, and run without the context beyond it.
    func trace(operation index: Int, _ body: () -> Void) {
        ServiceContext.withValue(index == 0 || tracer.admitsTrace() ? span.context : nil, operation: body)
    }

    /// Ends the span. Of an error it gets only the code, because the rest may quote the command.
    func end(with reply: Reply) {
        guard case .error(let text) = reply else { return span.end(.success("answered")) }
        span.end(.error(String(text.prefix { $0 != " " })))
    }

    /// Ends the span of a command whose connection has ended before the reply.
    func abandon() {
        span.end(.error("abandoned"))
    }
}
