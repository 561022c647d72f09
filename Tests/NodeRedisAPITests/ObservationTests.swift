import ConnectionAdmission
import Coordinator
import InMemoryTracing
import NIOCore
import NIOEmbedded
import NodeCore
import RequestTracing
import Synchronization
import Testing
import Tracing

@testable import NodeRedisAPI

@Suite struct ObservationTests {
    private let node = FakeNode()
    private let spans = InMemoryTracer()

    private func traced(_ sampling: TraceSampling = .fraction(1), limit: Int = 100) throws -> TestConnection {
        var configuration = TracingConfiguration()
        (configuration.tracer, configuration.sampling, configuration.limit) = (spans, sampling, limit)
        return try TestConnection(to: node, tracer: RequestTracer(configuration, node: "n1", cluster: "toys"))
    }

    /// The name and the outcome of each finished span.
    private var summaries: [String] {
        spans.finishedSpans.map { span in
            guard case .string(let outcome) = span.attributes.get("toystore.outcome") else { return "" }
            return "\(span.operationName) \(outcome)"
        }
    }

    @Test func `a sampled command for keys has a span without its arguments, in which the node serves it`() throws {
        node.failures[ByteBuffer(string: "busy")] = .invalid("secret")
        try traced().send("set secret secret", "PING", "GET busy", "DEL secret", "secret")
        #expect(summaries == ["SET answered", "GET ERR", "DEL answered"])
        #expect(!"\(spans.finishedSpans.map(\.attributes))".contains("secret"))
        let ids = spans.finishedSpans.map(\.spanID)
        #expect(node.contexts.map { $0?.inMemorySpanContext?.spanID } == ids + ids.suffix(1))
    }

    @Test func `no command is traced without a fraction`() throws {
        try traced(.requested).send("GET a")
        #expect(summaries.isEmpty && node.contexts.map { $0 == nil } == [true])
    }

    @Test func `each key of a command counts against the limit of traces`() throws {
        try traced(limit: 2).send("MGET " + (0..<200).map(String.init).joined(separator: " "))
        // The limit begins again each second.
        #expect((2..<100).contains(node.contexts.count { $0 != nil }) && node.contexts.count == 200)
    }

    @Test func `the span of a command ends with its connection`() throws {
        let connection = try traced()
        node.isHolding = true
        connection.send("GET a")
        connection.channel.close(promise: nil)
        connection.release()
        #expect(summaries == ["GET abandoned"] && spans.activeSpans.isEmpty)
    }

    @Test func `connections and errors are reported, and commands that succeed are not`() throws {
        let observations = Mutex<[RedisObservation]>([])
        var configuration = RedisAPIConfiguration()
        configuration.inputByteLimit = 1000
        func connect(_ budget: ConnectionBudget = ConnectionBudget(limit: 1)) throws -> TestConnection {
            try TestConnection(to: node, configuration: configuration, budget: budget) { observation in
                observations.withLock { $0.append(observation) }
            }
        }
        try connect().send("SET a 1", "INCRBY a x", "*1", "*1")
        try connect().send(text: "*1\r\n$100000\r\n" + String(repeating: "x", count: 70_000))
        try connect().wait(.hours(2))
        let budget = ConnectionBudget(limit: 1)
        let busy = try connect(budget)
        busy.send(text: "GET")
        _ = try connect(budget)
        #expect(
            observations.withLock { $0 } == [
                .opened, .failed, .dropped(.malformed), .opened, .dropped(.memory), .opened, .dropped(.timeout),
                .opened, .refused,
            ])
        #expect(busy.channel.isActive)
    }
}
