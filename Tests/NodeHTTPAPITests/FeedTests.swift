import ConnectionAdmission
import Coordinator
import HTTPServing
import KeyQueries
import NIOCore
import NIOEmbedded
import StateMachines
import Testing

@testable import NodeHTTPAPI

@Suite("Feeds")
struct FeedTests {
    private static let events = ["Accept": "text/event-stream"]
    private static let busy = QueryAnswer.failed(.busy(retryAfterMilliseconds: 1))
    private static let deleted = Sample.state("a", nil)
    private static let deletion = #"{"key":"a","context":"\#(deleted.token)","values":[]}"#

    private static func event(ofCursor number: UInt64) -> String {
        let text = Sample.cursor(number).text
        return "event: cursor\ndata: {\"cursor\":\"\(text)\"}\nid: \(text)\n\n"
    }

    /// Returns a connection whose stream has begun with the cursor 1.
    private func streaming() throws -> EmbeddedConnection {
        let connection = try EmbeddedConnection { $0.streamLimit = 0 }
        try connection.get("/v1/changes", Self.events)
        let text = try connection.answer(Sample.page(cursor: 1))
        #expect(try text.chunks == "retry: 1000\n" + Self.event(ofCursor: 1))
        #expect(text.contains("Transfer-Encoding: chunked"))
        #expect(text.contains("Content-Type: text/event-stream") && !text.contains("Content-Length"))
        return connection
    }

    @Test func `a page has each key's live values by the page's time, its cursor, and whether there is more`() throws {
        let connection = try EmbeddedConnection()
        try connection.get("/v1/changes?prefix=%ff&cursor=\(Sample.cursor(1).text)&wait=2m&limit=3")
        let request = ChangesRequest(
            prefix: ByteBuffer(bytes: [0xff]), cursor: Sample.cursor(1), wait: .seconds(120), limit: 3)
        #expect(connection.node.queries == [.changes(request)])
        let live = Sample.state("b", "x", expiry: Sample.time + 1)
        let expired = Sample.state("c", "x", expiry: Sample.time - 1)
        let document = """
            {"changes":[\(Self.deletion),{"key":"b","context":"\(live.token)","values":[{"contentType":"text/plain",\
            "expires":"2025-11-22T08:26:40.001Z","secondsLeft":1,"value":"eA==","written":"1970-01-01T00:00:00.000Z"}]},\
            {"key":"c","context":"\(expired.token)","values":[]}],"cursor":"\(Sample.cursor(2).text)","more":true}
            """
        let text = try connection.answer(Sample.page([Self.deleted, live, expired], cursor: 2, hasMore: true))
        #expect(text.hasSuffix("\r\n\r\n" + document))
    }

    @Test(arguments: [[:], events])
    func `a failure of the first query is the status`(fields: [String: String]) async throws {
        try await TestServer.run { server in
            server.node.withState { $0.queries.script = [.resync("it is too old"), .failed(.denied("no")), Self.busy] }
            for (status, kind) in [(410, "resync"), (403, "denied"), (503, "busy")] {
                let problem = try await server.ask("GET", "/v1/changes?cursor=", fields).problem()
                #expect(problem.status == status && problem.type == "urn:toystore:\(kind)")
            }
            #expect(try await server.ask("GET", "/v1/changes?cursor=x", fields).problem().parameter == "cursor")
            #expect(server.node.queries == Array(repeating: .changes(ChangesRequest()), count: 3))
        }
    }

    @Test func `a stream begins at Last-Event-ID, and only the last event of a page has an ID`() throws {
        let connection = try EmbeddedConnection()
        let (second, third) = (Sample.cursor(2), Sample.cursor(3))
        try connection.get("/v1/changes", Self.events.merging(["Last-Event-ID": "x"]) { $1 })
        #expect(try connection.statuses() == [400])
        try connection.get(
            "/v1/changes?wait=1m&cursor=\(Sample.cursor(1).text)",
            Self.events.merging(["Last-Event-ID": second.text]) { $1 })
        let event = "event: change\ndata: \(Self.deletion)\n"
        let text = try connection.answer(Sample.page([Self.deleted, Self.deleted], cursor: 3))
        #expect(try text.chunks == "retry: 1000\n\(Self.event(ofCursor: 2))\(event)\n\(event)id: \(third.text)\n\n")
        var repeated = ChangesRequest(cursor: third, wait: .seconds(600))
        repeated.isRepeated = true
        #expect(connection.node.queries == [.changes(ChangesRequest(cursor: second)), .changes(repeated)])
        #expect(try connection.answer(Sample.page(cursor: 4)).chunks == Self.event(ofCursor: 4))
    }

    @Test(arguments: [
        (busy, true), (.failed(.unavailable(required: 2, available: 1, missing: [], outcome: .notApplied)), true),
        (.failed(.timeout(required: 2, available: 1, outcome: .notApplied)), true), (.resync("it is late"), false),
        (.failed(.denied("no")), false),
    ])
    func `a client that resumes gets a passing failure as an event, and keeps its ID`(
        failure: QueryAnswer, passes: Bool
    ) throws {
        let (connection, id) = (try EmbeddedConnection(), Sample.cursor(1).text)
        try connection.get("/v1/changes", Self.events.merging(["Last-Event-ID": id]) { $1 })
        let text = try connection.answer(failure)
        #expect(text.hasPrefix(passes ? "HTTP/1.1 200 " : "HTTP/1.1 4"))
        guard passes else { return }
        #expect(text.contains("Content-Type: text/event-stream") && text.hasSuffix("}\nid: \(id)\n\n"))
        #expect(text.contains("\r\n\r\nretry: 1000\nevent: problem\ndata: {"))
        try connection.get("/v1/changes", ["Last-Event-ID": id])
        #expect(try connection.answer(failure).hasPrefix("HTTP/1.1 50"))
    }

    @Test func `a stream over HTTP 1.0 has no chunks`() throws {
        let connection = try EmbeddedConnection()
        try connection.send("GET /v1/changes HTTP/1.0\r\nAccept: text/event-stream\r\n\r\n")
        let text = try connection.answer(Sample.page(cursor: 1))
        #expect(!text.contains("chunked") && text.hasSuffix("\r\n\r\nretry: 1000\n" + Self.event(ofCursor: 1)))
        #expect(try connection.answer(.resync("it is late")).hasSuffix("}\n\n"))
    }

    @Test(arguments: [[:], events])
    func `a page says that an empty cursor starts now`(fields: [String: String]) throws {
        let connection = try EmbeddedConnection()
        try connection.get("/v1/changes?cursor=", fields)
        #expect(try connection.answer(Sample.page(cursor: 1)).contains("the cursor is empty, so the feed starts now"))
    }

    @Test func `a quiet stream has a comment every 45 seconds`() throws {
        let connection = try streaming()
        connection.advance(30)
        #expect(try connection.received().chunks == ": keep-alive\n\n")
        connection.advance(450)
        #expect(try connection.received().chunks == String(repeating: ": keep-alive\n\n", count: 10))
    }

    @Test func `the timers of quiet connections fall on whole seconds`() throws {
        let connection = try EmbeddedConnection()
        try connection.get("/v1/changes?wait=1m")
        connection.channel.embeddedEventLoop.advanceTime(by: .milliseconds(30_700))
        try connection.answer(Sample.page(cursor: 1))
        try connection.get("/v1/changes", Self.events)
        try connection.answer(Sample.page(cursor: 1))
        connection.channel.embeddedEventLoop.advanceTime(by: .milliseconds(29_300))
        #expect(try connection.received().chunks == ": keep-alive\n\n")
    }

    @Test func `a resync and a denial end a stream with their problem`() throws {
        for (answer, name, status) in [
            (QueryAnswer.resync("a\nb"), "resync", 410), (.failed(.denied("no")), "problem", 403),
        ] {
            let connection = try streaming()
            let lines = try connection.answer(answer).chunks.split(separator: "\n", omittingEmptySubsequences: false)
            try #require(lines.count == 4 && lines[3] == "<end>")
            #expect(lines[0] == "event: \(name)" && lines[1].contains(#""status":\#(status)"#))
            #expect(connection.node.openQueryCount == 0)
        }
    }

    @Test(arguments: [
        busy, .failed(.unavailable(required: 2, available: 1, missing: [], outcome: .notApplied)),
        .failed(.timeout(required: 2, available: 1, outcome: .notApplied)),
    ])
    func `a passing failure is retried each second, ten times in a row`(failure: QueryAnswer) throws {
        let connection = try streaming()
        for round in [1, 2] {
            for _ in 1...10 {
                #expect(try connection.answer(failure) == "" && connection.node.openQueryCount == 0)
                connection.advance(1)
            }
            if round == 1 { try connection.answer(Sample.page(cursor: 2)) }
        }
        #expect(try connection.answer(failure).chunks.hasPrefix("event: problem\n"))
        connection.advance(1)
        #expect(connection.node.openQueryCount == 0)
    }

    @Test func `the next query waits until the client has read`() throws {
        let connection = try streaming()
        connection.channel.isWritable = false
        try connection.answer(Sample.page([Self.deleted], cursor: 2, hasMore: true))
        #expect(connection.node.openQueryCount == 0)
        connection.channel.isWritable = true
        for _ in 1...2 { connection.channel.pipeline.fireChannelWritabilityChanged() }
        #expect(connection.node.openQueryCount == 1)
    }

    @Test func `a page is rejected if unread responses have used up their budget meanwhile`() throws {
        let connection = try EmbeddedConnection()
        try connection.get("/v1/changes?wait=1m")
        let account = ClientAccount(in: connection.api.server.connections, at: .zero, close: {})
        var other = try #require(account)
        defer { other.close() }
        other.setUnread(1 << 30)
        #expect(try connection.answer(Sample.page([Self.deleted], cursor: 1)).hasPrefix("HTTP/1.1 503 "))
    }

    @Test func `a stream ends when the server stops or its client closes its side, and HEAD has none`() throws {
        let (stopped, closed, head) = (try streaming(), try streaming(), try EmbeddedConnection())
        stopped.channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        closed.endInput()
        try head.get("/v1/changes", Self.events, method: "HEAD")
        #expect(try head.answer(Sample.page(cursor: 1)).hasSuffix("\r\n\r\n"))
        #expect(!stopped.isOpen && !closed.isOpen)
        #expect(try stopped.received().chunks == "<end>")
        #expect([stopped, closed, head].map(\.node.openQueryCount) == [0, 0, 0])
    }
}
