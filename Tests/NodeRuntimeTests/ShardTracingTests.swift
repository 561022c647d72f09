import Causality
import Coordinator
import InMemoryTracing
import NodeRequests
import StateMachines
import Storage
import Testing
import Tracing

@testable import NodeRuntime

@Suite struct ShardTracingTests {
    private let content = Sibling.Content.value(ByteBuffer(string: "secret"), contentType: "")

    private var written: (object: Object, dot: Dot) {
        var object = Object()
        let dot = object.write(
            content, expiry: 0, timestamp: HybridTimestamp(milliseconds: 1), seeing: .everythingHere,
            as: ActorID(node: TracedShard.id("a"), epoch: 1))
        return (object, dot)
    }

    /// Begins a put, which the local store commits and b acknowledges. Only the answer of c is outstanding then.
    private func put(on shard: inout TracedShard, write: QuorumSize = .quorum, isTraced: Bool = true) throws {
        let options = RequestOptions(write: write)
        shard.serve(.put(PutRequest(key: shard.key, content: content, options: options)), isTraced: isTraced)
        let call = try #require(shard.stored.last)
        shard.receive(.prepared(call, .written(object: written.object, dot: written.dot)))
        shard.receive(.committed(call, nil))
        try shard.answer(.stored(durable: true), from: "b")
    }

    private let quorum = ["storage.write stored", "replica.write b stored", "put written"]

    @Test func `a put has a child for each replica, even for one that answers after the response`() throws {
        var shard = try TracedShard()
        try put(on: &shard)
        shard.wait(.seconds(2))
        try shard.answer(.stored(durable: true), from: "c")
        #expect(shard.spans == quorum + ["replica.write c stored"])

        let spans = shard.tracer.finishedSpans
        let put = spans[2]
        #expect(spans.allSatisfy { $0.traceID == "trace" })
        #expect(spans.map(\.parentSpanID) == [put.spanID, put.spanID, "client", put.spanID])
        #expect(Set(shard.sent.map { $0.trace?[InMemoryTracer.spanIDKey] }) == [spans[1].spanID, spans[3].spanID])
        #expect(
            put.attributes == [
                "db.system.name": "toystore", "db.namespace": "toys", "db.operation.name": "put",
                "toystore.node": "a", "toystore.outcome": "written",
            ])
        #expect(!"\(spans.map(\.attributes))".contains("secret"))
        shard.wait(.seconds(1))
        #expect(shard.isAtRest)
    }

    @Test func `a dead replica shows as an error, followed by its hint`() throws {
        var shard = try TracedShard()
        try put(on: &shard)
        shard.receive(.lost(TracedShard.id("c")))
        shard.wait(.seconds(1))
        #expect(shard.spans == quorum + ["replica.write c connection-lost", "storage.hint c queued"])
        #expect(shard.tracer.finishedSpans.map { $0.status?.code == .error } == [false, false, false, true, false])
        #expect(shard.isAtRest)
    }

    @Test func `a timeout names the silent replica`() throws {
        var shard = try TracedShard()
        try put(on: &shard, write: .all)
        shard.wait(.seconds(6))
        #expect(shard.spans.dropFirst(2) == ["storage.hint c queued", "put timeout c", "replica.write c unanswered"])
        #expect(shard.isAtRest)
    }

    @Test func `the repairs of a get belong to its trace`() throws {
        var shard = try TracedShard()
        shard.serve(.get(GetRequest(key: shard.key, options: RequestOptions(read: .one))))
        try shard.answer(.copy(written.object), from: "b")
        shard.receive(.loaded(try #require(shard.stored.last), .success(nil)))
        try shard.answer(.copy(nil), from: "c")
        try shard.answer(.stored(durable: true), from: "c")
        shard.wait(.seconds(1))
        #expect(
            shard.spans == [
                "replica.read b found", "get found", "storage.read absent", "replica.read c absent",
                "storage.repair queued", "replica.repair c stored",
            ])
        #expect(shard.isAtRest)
    }

    @Test func `the write-back of a get belongs to its trace, and precedes its response`() throws {
        var shard = try TracedShard()
        shard.serve(.get(GetRequest(key: shard.key)))
        shard.receive(.loaded(try #require(shard.stored.last), .success(nil)))
        try shard.answer(.copy(written.object), from: "b")
        shard.receive(.committed(try #require(shard.stored.last), nil))
        #expect(shard.spans == ["storage.read absent", "replica.read b found", "storage.write stored", "get found"])
    }

    @Test func `a request without a context has no spans`() throws {
        var shard = try TracedShard()
        try put(on: &shard, isTraced: false)
        #expect(shard.spans.isEmpty && shard.sent.count == 2 && shard.sent.allSatisfy { $0.trace == nil })
        #expect(shard.isAtRest)
    }

    @Test func `a stop ends the spans in progress`() throws {
        var shard = try TracedShard()
        try put(on: &shard, write: .all)
        shard.tracing.stop()
        #expect(shard.spans.dropFirst(2) == ["replica.write c unanswered", "put abandoned"])
        #expect(shard.isAtRest)
    }
}
