import ConnectionAdmission
import HTTPServing
import NIOCore
import NIOEmbedded
import NIOHTTP1
import NIOPosix
import ServiceLifecycle
import StateMachines
import Testing

@Suite("An API that authenticates after the body")
struct SecondAPITests {
    @Test func `a signed request is served, and a wrong signature is refused on a connection that stays open`() throws {
        let client: Client = try Client(of: SignedAPI())
        #expect(
            try client.send(SignedAPI.request("one")) == "HTTP/1.1 200 OK\r\nx-request-id: 1\r\n"
                + "Date: Thu, 01 Jan 1970 00:00:00 GMT\r\nCache-Control: no-store\r\nContent-Length: 3\r\n\r\none")
        let unsigned: String = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nab"
        let text: String = try client.send(SignedAPI.request("two", signed: "one") + unsigned + SignedAPI.request(""))
        #expect(text.statuses == [403, 400, 200] && client.channel.isActive)
    }

    @Test(arguments: [
        ("?\r\n\r\n", 400, "the bytes are not an HTTP/1.1 request"),
        ("POST / HTTP/1.1\r\n\r\n", 400, "Host: required"),
        ("POST / HTTP/1.1\r\nHost: a\r\nExpect: more\r\n\r\n", 417, "the only supported expectation"),
        ("POST / HTTP/1.1\r\nHost: a\r\nAuthorization: a\r\nContent-Length: 101\r\n\r\n", 413, "the body is over"),
        (
            "POST / HTTP/1.1\r\nHost: a\r\nAuthorization: a\r\nTransfer-Encoding: chunked\r\n\r\n65\r\n"
                + String(repeating: "x", count: 101), 413, "the body is over"
        ),
    ])
    func `the server's errors have the API's format and fields`(request: String, status: Int, detail: String) throws {
        let text: String = try Client(of: SignedAPI()).send(request)
        #expect(text.statuses == [status] && text.contains("x-request-id: 1\r\n") && text.contains("<error>\(detail)"))
    }

    @Test func `a body that one API holds is missing from the budget of the other, until it is answered`() throws {
        let (server, manual): (HTTPServer, ManualAPI) = (.test(bodyByteLimit: 10), ManualAPI())
        let holder: Client = try Client(of: manual, at: server)
        try holder.send("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 8\r\n\r\n12345678")
        #expect(try Client(of: SignedAPI(), at: server).send(SignedAPI.request("abc")).statuses == [503])
        manual.responder?.respond(with: HTTPReply(.ok))
        #expect(try Client(of: SignedAPI(), at: server).send(SignedAPI.request("abc")).statuses == [200])
    }

    @Test(.timeLimit(.minutes(1)))
    func `two ports serve their own APIs, and share the limit of connections`() async throws {
        let server: HTTPServer = .test(connectionLimit: 1)
        try await withThrowingTaskGroup(of: Void.self) { tasks in
            func listen(_ makeHandler: @escaping @Sendable () -> any HTTPHandler) async throws -> Int {
                let (ports, report) = AsyncStream.makeStream(of: Int.self)
                let service: ListenerService = server.service(
                    at: Endpoint(host: "127.0.0.1", port: 0), on: MultiThreadedEventLoopGroup.singleton,
                    makeHandler: { _ in makeHandler() }, onListening: { report.yield($0.port) })
                tasks.addTask { try await service.run(until: gracefulShutdown) }
                return try #require(await ports.first { _ in true })
            }
            let (manual, signed): (Int, Int) = (try await listen { ManualAPI() }, try await listen { SignedAPI() })
            // The second request keeps the only place busy.
            let requests: String =
                SignedAPI.request("a") + "PUT / HTTP/1.1\r\nHost: a\r\nAuthorization: a\r\nContent-Length: 1\r\n\r\n"
            let text: String = try await ask(signed, requests) { try await $0 + ask(manual, "") { $0 } }
            #expect(text.statuses == [200, 503] && !text.contains("<error>"))
            tasks.cancelAll()
        }
    }

    /// Sends a request to a port, and calls `then` with the first bytes of the response while the connection is open.
    private func ask(_ port: Int, _ request: String, then: (String) async throws -> String) async throws -> String {
        let channel: NIOAsyncChannel<ByteBuffer, ByteBuffer> = try await ClientBootstrap(
            group: MultiThreadedEventLoopGroup.singleton
        ).connect(host: "127.0.0.1", port: port) { channel in
            channel.eventLoop.makeCompletedFuture { try NIOAsyncChannel(wrappingChannelSynchronously: channel) }
        }
        return try await channel.executeThenClose { input, output in
            if !request.isEmpty { try await output.write(ByteBuffer(string: request)) }
            var pieces: NIOAsyncChannelInboundStream<ByteBuffer>.AsyncIterator = input.makeAsyncIterator()
            return try await then(String(buffer: await pieces.next() ?? ByteBuffer()))
        }
    }
}
