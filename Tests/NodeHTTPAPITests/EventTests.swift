import NIOCore
import NIOEmbedded
import NodeControl
import NodeGate
import StateMachines
import Testing

@testable import HTTPServing
@testable import NodeHTTPAPI

@Suite("Events")
struct EventTests {
    private static let request = "GET /v1/events HTTP/1.1\r\nHost: localhost\r\n\r\n"

    private static let opening = "retry: 2000\nevent: stream\ndata: {}\nid: events\n\n"

    /// Returns a connection whose stream has begun.
    private func streaming(_ configure: (inout HTTPAPIConfiguration) -> Void = { _ in }) throws -> EmbeddedConnection {
        let connection = try EmbeddedConnection(configure: configure)
        try connection.send(Self.request)
        #expect(try connection.statuses() == [200])
        return connection
    }

    @Test("A stream has no length, and begins with the recent events")
    func beginning() throws {
        let connection = try EmbeddedConnection()
        for count in 0...EventFeed.historyLimit {
            connection.api.events.observe(.acquired(partitions: count))
        }
        try connection.send(Self.request)
        let text = try connection.received()
        #expect(text.contains("Content-Type: text/event-stream\r\n") && text.contains("Connection: close\r\n"))
        #expect(!text.contains("Content-Length") && text.contains("Transfer-Encoding: chunked\r\n"))
        #expect(try text.chunks.hasPrefix(Self.opening))
        #expect(text.ranges(of: "event: transfer\n").count == EventFeed.historyLimit)
        #expect(!text.contains("received 0 partitions") && text.contains("received 1 partition\""))
        #expect(connection.node.withState { $0.statusRequests } == 0)
    }

    @Test("An observation becomes one event, whatever a member's name contains")
    func event() throws {
        let feed = EventFeed { 0 }
        feed.observe(.awaitsHolders(names: ["a\n\nevent: b"]))
        feed.observe(.notPersisted)
        let subscriber = EventFeed.Subscriber(wantsStatus: false) { _ in }
        let source = try Gate(before: FakeNode()).admitSubscriber(in: RequestContext(via: .http))
        let stream = try #require(feed.subscribe(subscriber, to: source, limits: HTTPAPIConfiguration()))
        #expect(
            String(buffer: stream.beginning) == """
                retry: 2000
                event: stream
                data: {}
                id: events

                event: transfer
                data: {"kind":"awaits-holders","level":"warning",\
                "message":"this node waits for partitions of a\\n\\nevent: b",\
                "time":"1970-01-01T00:00:00.000Z","topic":"transfer"}\n\n
                """)
    }

    @Test("A quiet stream gets comments instead of a timeout, and later requests are ignored")
    func keepAlive() throws {
        let connection = try streaming()
        try connection.send("GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n")
        for _ in 0..<10 {
            connection.advance(15)
            #expect(try connection.received().chunks == ": keep-alive\n\n")
        }
        connection.api.events.observe(.up)
        connection.advance(0)
        #expect(try connection.received().chunks.hasPrefix("event: membership\n"))
    }

    @Test("A stream ends at once when the server stops")
    func stop() throws {
        let connection = try streaming()
        connection.state.stop()
        connection.advance(0)
        #expect(connection.observations.all.last == .closed(.stopped))
        #expect(try connection.received().chunks == "<end>")
    }

    @Test("A stream that its client has closed makes room for another")
    func room() throws {
        let connection = try streaming { $0.streamLimit = 1 }
        let (api, other) = (connection.api, EventFeed.Subscriber(wantsStatus: false) { _ in })
        let source = try api.gate.admitSubscriber(in: RequestContext(via: .http))
        #expect(api.events.subscribe(other, to: source, limits: api.configuration) == nil)
        connection.endInput()
        connection.advance(0)
        #expect(connection.observations.all.last == .closed(.closedByClient))
        #expect(api.events.subscribe(other, to: source, limits: api.configuration) != nil)
    }

    @Test("Beyond the limit, a stream is rejected, and health checks are still answered")
    func limit() throws {
        let connection = try EmbeddedConnection { $0.streamLimit = 0 }
        try connection.send(Self.request + "GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n")
        #expect(try connection.statuses() == [503, 200])
    }

    @Test func `beyond the limit, a client that connects again is told to try later`() throws {
        let connection = try EmbeddedConnection { $0.streamLimit = 0 }
        try connection.get("/v1/events", ["Last-Event-ID": "events"])
        let text = try connection.received()
        #expect(text.hasPrefix("HTTP/1.1 200 ") && text.contains("\r\n\r\nretry: 1000\nevent: problem\ndata: {"))
        #expect(text.hasSuffix("}\nid: events\n\n"))
    }

    @Test("A client that does not read its stream is dropped", .timeLimit(.minutes(1)))
    func slowReader() async throws {
        let (feed, observations) = (EventFeed(), Observations())
        let name = String(repeating: "n", count: 256 << 10)
        try await TestServer.run(events: feed, observer: observations.add) {
            $0.stallTimeout = .seconds(3600)
        } _: { server in
            try await server.connected { connection in
                try await connection.channel.setOption(.autoRead, value: false).get()
                try await connection.send(Self.request)
                while !observations.all.contains(.answered(status: 200)) {
                    try await Task.sleep(for: .milliseconds(5))
                }
                while !observations.all.contains(.closed(.unreadResponse)) {
                    feed.observe(.awaitsHolders(names: [name]))
                    try await Task.sleep(for: .milliseconds(5))
                }
            }
        }
    }

    @Test("All streams share one gathering of the status, which ends with the last of them")
    func sharedStatus() async throws {
        let (feed, node) = (EventFeed(), FakeNode())
        var limits = HTTPAPIConfiguration()
        limits.statusInterval = .seconds(3600)
        let (statuses, input) = AsyncStream.makeStream(of: ByteBuffer.self)
        var received = statuses.makeAsyncIterator()
        let subscriber = EventFeed.Subscriber(wantsStatus: true) { input.yield($0) }
        let source = try Gate(before: node).admitSubscriber(in: RequestContext(via: .http))

        let first = try #require(feed.subscribe(subscriber, to: source, limits: limits))
        let status = String(buffer: try #require(await received.next()))
        #expect(status.hasPrefix("event: status\ndata: {\"cluster\":{\"cluster\":\"toys\""))
        let second = try #require(feed.subscribe(subscriber, to: source, limits: limits))
        #expect(String(buffer: second.beginning).hasSuffix(status))
        #expect(node.withState { $0.statusRequests } == 1)

        feed.unsubscribe(first.subscription)
        feed.unsubscribe(second.subscription)
        let third = try #require(feed.subscribe(subscriber, to: source, limits: limits))
        try #require(String(buffer: third.beginning) == Self.opening)
        _ = await received.next()
        #expect(node.withState { $0.statusRequests } == 2)
        feed.unsubscribe(third.subscription)
    }
}
