import Coordinator
import NodeControl
import StateMachines
import Testing

@testable import NodeHTTPAPI

@Suite("Responses in parts", .timeLimit(.minutes(1)))
struct StreamingTests {
    private static let lines = ["Accept": "application/x-ndjson"]
    private static let first = #"{"keys":[{"key":"a"}],"missing":[],"next":"5"}"# + "\n"
    private static let last = #"{"keys":[],"missing":[]}"# + "\n"

    /// Returns a node whose listing has two pages, of which the second is this one.
    private func node(secondPage: ListResponse = .success(KeyPage())) -> FakeNode {
        let node = FakeNode()
        node.withState { $0.pages = [0: .success(KeyPage(keys: [ByteBuffer(string: "a")], next: 5)), 5: secondPage] }
        return node
    }

    private static func gets(_ count: Int) -> String {
        "[" + Array(repeating: #"{"op": "get", "key": "large"}"#, count: count).joined(separator: ",") + "]"
    }

    @Test func `a listing has a line for each page, and pipelined requests are served after it`() async throws {
        try await TestServer.run(node: node()) { server in
            try await server.connected { connection in
                try await connection.send(
                    TestServer.head("GET", "/v1/keys", Self.lines, length: 0)
                        + TestServer.head("HEAD", "/v1/keys", Self.lines, length: 0)
                        + TestServer.head("GET", "/v1/keys?after=5", Self.lines, length: 0))
                let listing = try await connection.response()
                #expect(listing.text == Self.first + Self.last && !listing.isBrokenOff)
                #expect(try await connection.response(toHead: true)["Content-Type"] == "application/x-ndjson")
                #expect(try await connection.response().text == Self.last)
            }
        }
    }

    @Test func `a page that fails ends the listing with its problem, and without the last chunk`() async throws {
        try await TestServer.run(node: node(secondPage: .failure(.busy(retryAfterMilliseconds: 1)))) { server in
            let listing = try await server.ask("GET", "/v1/keys", Self.lines)
            #expect(listing.status == 200 && listing.isBrokenOff)
            #expect(listing.text.hasPrefix(Self.first) && listing.text.hasSuffix(#""urn:toystore:busy"}"# + "\n"))
            #expect(try await server.ask("GET", "/v1/keys?after=5", Self.lines).problem().status == 503)
        }
    }

    @Test func `an old client gets the parts without chunks, up to the end of the connection`() async throws {
        try await TestServer.run(node: node()) { server in
            let text = try await server.connected { connection in
                try await connection.send(
                    "GET /v1/keys HTTP/1.0\r\nConnection: keep-alive\r\nAccept: application/x-ndjson\r\n\r\n")
                return try await connection.rest()
            }
            #expect(text.contains("Connection: close") && text.hasSuffix("\r\n\r\n" + Self.first + Self.last))
        }
    }

    @Test func `a batch returns more than fits into the memory for responses`() async throws {
        try await TestServer.run(configure: {
            $0.answerByteLimit = 1 << 20
            // The client is not disconnected, however slow the host is.
            ($0.stallTimeout, $0.pressedStallTimeout) = (.seconds(3600), .seconds(3600))
        }) { server in
            _ = try await server.ask("PUT", "/v1/kv/large", bytes: ByteBuffer(repeating: 7, count: 200_000))
            let response = try await server.ask("POST", "/v1/kv:batch", body: Self.gets(40))
            #expect(response["Transfer-Encoding"] == "chunked" && !response.isBrokenOff)
            let sizes = try response.json([ReadAnswer].self).map { $0.values?.first?.value.count }
            #expect(sizes == Array(repeating: 200_000, count: 40))
        }
    }

    @Test func `a batch waits for a client that does not read, and frees its memory when that is disconnected`()
        async throws
    {
        let (closings, report) = AsyncStream.makeStream(of: Void.self)
        let observer: HTTPObserver = { if $0 == .closed(.unreadResponse) { report.yield() } }
        let limits = { (configuration: inout HTTPAPIConfiguration) in
            configuration.stallTimeout = .milliseconds(200)
            configuration.answerByteLimit = 100_000
        }
        try await TestServer.run(observer: observer, configure: limits) { server in
            let keys = (0..<1000).map { "key\($0)" }
            _ = try await server.ask("PUT", "/v1/kv/large", bytes: ByteBuffer(repeating: 7, count: 200_000))
            server.node.withState { state in
                for key in keys { state.objects[ByteBuffer(string: key)] = state.objects[ByteBuffer(string: "large")] }
            }
            let body = "[" + keys.map { #"{"op": "get", "key": "\#($0)"}"# }.joined(separator: ",") + "]"
            try await server.connected { connection in
                try await connection.send(TestServer.head("POST", "/v1/kv:batch", [:], length: body.utf8.count) + body)
                for await _ in closings { break }
            }
            // The sockets hold a few megabytes.
            #expect(server.node.withState { $0.requests.count } < 200)
            while try await server.ask("GET", "/v1/kv/absent").status == 503 {}
        }
    }

    @Test func `while too many results wait, only the operation that they wait for is started`() {
        let keys = ["a", "a", "b", "c", "d"].map { ByteBuffer(string: $0) }
        var schedule = BatchSchedule(keys: keys, concurrency: 2, byteLimit: 10)
        func start(hasRoom: Bool = true) -> [Int] { Array(AnyIterator { schedule.startNext(hasRoom: hasRoom) }) }
        func finish(_ place: Int, byteCount: Int = 1) -> [Int] {
            schedule.finish(place, with: ByteBuffer(repeating: 0, count: byteCount))
            return Array(AnyIterator { schedule.takeNext()?.place })
        }
        #expect(start() == [0, 2])
        #expect(finish(2, byteCount: 10) == [] && start() == [])
        #expect(finish(0) == [0] && start() == [1])
        #expect(finish(1) == [1, 2] && start(hasRoom: false) == [3] && start() == [4])
        #expect(finish(4) == [] && finish(3) == [3, 4] && start() == [])
    }
}
