import ConnectionAdmission
import Coordinator
import InMemoryTracing
import NIOCore
import NIOEmbedded
import NodeControl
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

    @Test func `a fraction of the commands is traced`() throws {
        let connection = try traced(.fraction(0.25))
        for _ in 0..<40 { connection.send("GET key") }
        #expect((9...11).contains(summaries.count))
    }

    @Test func `a sampled command for keys has a span without its arguments, in which the node serves it`() throws {
        node.failures[ByteBuffer(string: "busy")] = .invalid("secret")
        try traced().send("set secret secret", "PING", "GET busy", "DEL secret", "secret")
        #expect(summaries == ["SET answered", "GET REFUSED", "DEL answered"])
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

    @Test func `each refused command is counted, and the first of its kind is logged`() throws {
        let seen = Mutex((lines: [String](), count: 0))
        var configuration = RedisAPIConfiguration()
        configuration.warn = { line in seen.withLock { $0.lines.append(line) } }
        configuration.countRefusal = { seen.withLock { $0.count += 1 } }
        let connection = try TestConnection(configuration: configuration)
        connection.send("RENAME secret b", "rename a b", "CONFIG SET a b", "frob secret", "s3cret", "GET", "FLUSHALL")
        connection.send("MULTI", "INCR a", "INCR b", "EXEC")
        let subjects = seen.withLock { $0.lines }.map {
            $0.split(separator: "an hour: ")[1].split(separator: " is not")[0]
        }
        #expect(subjects == ["RENAME", "CONFIG SET", "FROB", "FLUSHALL", "MULTI with several keys"])
        #expect(seen.withLock { $0.count == 7 && !$0.lines.joined().contains("secret") })
        for length in 1...20 {
            for letter in "abcdefghijklmnopqrstuvwxyz" { connection.send(String(repeating: letter, count: length)) }
        }
        connection.send("BLPOP a 0")
        #expect(seen.withLock { $0.lines.count } == RefusalLog.unknownLimit + 1)
    }

    @Test func `a refusal is logged for each library and each script, and again after an hour`() throws {
        let lines = Mutex([String]())
        var configuration = RedisAPIConfiguration()
        configuration.warn = { line in lines.withLock { $0.append(line) } }
        let connection = try TestConnection(configuration: configuration)
        connection.send("EVAL return 2 a b", "EVAL return 2 c d", "EVAL 'return 1' 2 a b")
        connection.send("CLIENT SETINFO lib-name redis-py", "CLIENT SETINFO lib-ver 8.2", "EVAL return 2 a b")
        connection.node.wall += 3_600_000
        connection.send("EVAL return 2 a b")
        let seen = lines.withLock { $0 }
        #expect(seen.map { $0.contains("(redis-py 8.2)") } == [false, false, true, true])
        #expect(seen.count { $0.contains("e0e1f9fabfc9d4800c877a703b823ac0578ff8db") } == 1)
    }

    @Test func `no command is both served and left out`() {
        #expect(KnownCommand.all.map(\.name).filter { Omission.byCommand[$0] != nil } == [])
    }

    @Test func `INFO counts the reads that have found a value, and the others`() throws {
        let reply = try TestConnection().send("SET a 1", "MGET a b c", "HLEN b", "INCR b", "INFO stats")
        #expect(reply.contains("|keyspace_hits:1|keyspace_misses:3|"))
    }

    @Test func `CLIENT LIST has the clients that are connected, as they are now`() throws {
        let connection = try TestConnection()
        let other = EmbeddedChannel()
        try connection.api.serve(other)
        let list = connection.send("CLIENT SETNAME me", "SELECT 3", "CLIENT SETINFO lib-name 'a b'", "CLIENT LIST")
        #expect(list.contains(#/id=1 .* name=me .* db=3 .* lib-name=a_b lib-ver=\nid=2 .* name= .* db=0 /#))
        other.close(promise: nil)
        other.embeddedEventLoop.run()
        // The age follows the system's clock, so it can differ between two replies, and their lengths with it.
        let replies = ["CLIENT LIST", "CLIENT INFO"].map {
            connection.send($0).replacing(#/^\$\d+| age=\d+/#, with: "")
        }
        #expect(replies[0] == replies[1])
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
