import Causality
import Coordinator
import KeyQueries
import NIOCore
import NIOEmbedded
import StateMachines
import Testing

@testable import HTTPServing
@testable import NodeHTTPAPI

@Suite("Requests that wait")
struct WaitTests {
    private static let state = Sample.state("k", "x")
    private static let tag = "\"\(state.token)\""
    private static let waits = ["/v1/kv/k?wait=10m", "/v1/changes?wait=10m"]

    @Test func `the tags say what a read waits for, and what it gets at the end of the time`() throws {
        let changed = KeyWait.Condition.changed(since: [Self.state.object.context])
        let cases: [(String?, KeyWait.Condition, Int)] = [
            (nil, .hasValue, 404), ("\"\(Sample.state("other", "x").token)\"", .hasValue, 404), ("*", .hasNoValue, 304),
            (Self.tag, changed, 304), ("\"a\", W/\(Self.tag)", changed, 304),
        ]
        let connection = try EmbeddedConnection()
        for (tags, condition, status) in cases {
            try connection.get("/v1/kv/k?wait=30&r=all", tags.map { ["If-None-Match": $0] } ?? [:])
            let get = GetRequest(key: Self.state.key, options: RequestOptions(read: .all))
            #expect(connection.node.queries.last == .key(KeyWait(get, until: condition, for: .seconds(30))))
            let text = try connection.answer(.key(nil, time: Sample.time))
            #expect(text.hasPrefix("HTTP/1.1 \(status) ") && text.contains("Cache-Control: no-store"))
            #expect(text.contains("ETag: \(Self.tag)") == (condition == changed))
        }
    }

    @Test func `a tag tells the wait how many values its client has`() throws {
        let connection = try EmbeddedConnection()
        try connection.get("/v1/kv/k?wait=30", ["If-None-Match": "\"\(Self.state.token).2\""])
        let wait = KeyWait(
            GetRequest(key: Self.state.key), until: .changed(since: [Self.state.object.context]), for: .seconds(30),
            valueCount: 2)
        #expect(connection.node.queries.last == .key(wait))
    }

    @Test func `a change is answered like a read, without the condition, and by the node's time`() throws {
        let connection = try EmbeddedConnection()
        try connection.get("/v1/kv/k?wait=0s", ["If-None-Match": Self.tag])
        let text = try connection.answer(.key(.found(Self.state.object), time: Sample.time))
        #expect(text.hasPrefix("HTTP/1.1 200 ") && text.hasSuffix("\r\n\r\nx") && text.contains("ETag: \(Self.tag)"))
        let expiring = KeyResponse.found(Sample.state("k", "x", expiry: 10).object)
        for (time, status): (UInt64, Int) in [(9, 200), (11, 404)] {
            try connection.get("/v1/kv/k?wait=1s", method: "HEAD")
            let head = try connection.answer(.key(expiring, time: time))
            #expect(head.hasPrefix("HTTP/1.1 \(status) ") && head.hasSuffix("\r\n\r\n"))
        }
    }

    @Test func `only a single read waits, and for at most ten minutes`() async throws {
        try await TestServer.run { server in
            for target in ["/v1/kv/k?wait=601s", "/v1/kv/k?wait=-1", "/v1/changes?wait=11m", "/v1/keys?wait=1s"] {
                #expect(try await server.ask("GET", target).problem().parameter == "wait")
            }
            #expect(try await server.ask("PUT", "/v1/kv/k?wait=1s").problem().parameter == "wait")
            let batch = try await server.ask(
                "POST", "/v1/kv:batch", ["Content-Type": "application/json"],
                body: #"[{"op":"get","key":"k","wait":"1s"}]"#)
            #expect(try batch.json([ReadAnswer].self).map(\.problem?.parameter) == ["wait"])
            #expect(server.node.queries.isEmpty)
        }
    }

    @Test(arguments: waits)
    func `a wait has no timer and no buffer, and the idle timeout applies again after it`(target: String) throws {
        let connection = try EmbeddedConnection()
        try connection.get("/healthz")
        #expect(try connection.statuses() == [200])
        try connection.get(target)
        connection.advance(590)
        #expect(connection.isOpen && !connection.state.timer.isArmed && connection.state.output.pending.capacity == 0)
        #expect(try connection.answer(.failed(.busy(retryAfterMilliseconds: 1))).hasPrefix("HTTP/1.1 503 "))
        connection.advance(59)
        #expect(connection.isOpen)
        connection.advance(2)
        #expect(!connection.isOpen)
    }

    @Test(arguments: waits)
    func `a wait is cancelled when its client closes its side, or the connection ends`(target: String) throws {
        for isWhole in [false, true] {
            let connection = try EmbeddedConnection()
            try connection.get(target)
            try connection.get("/healthz")
            #expect(connection.node.openQueryCount == 1)
            if isWhole { connection.channel.close(promise: nil) } else { connection.endInput() }
            #expect(try connection.node.openQueryCount == 0 && !connection.isOpen && connection.received() == "")
        }
    }

    @Test func `a client that has closed its side gets what needs no wait`() throws {
        let connection = try EmbeddedConnection()
        try connection.get("/v1/changes")
        try connection.get("/v1/changes?wait=1s")
        connection.endInput()
        #expect(try connection.answer(Sample.page(cursor: 1)).hasPrefix("HTTP/1.1 200 "))
        #expect(connection.node.queries.count == 1 && !connection.isOpen)
    }

    @Test(arguments: waits)
    func `a stop answers a wait at once`(target: String) throws {
        let connection = try EmbeddedConnection()
        try connection.get(target)
        connection.channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        #expect(try connection.statuses() == [503] && connection.node.openQueryCount == 0 && !connection.isOpen)
    }
}
