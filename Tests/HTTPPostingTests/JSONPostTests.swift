import HTTPPosting
import NIOCore
import NIOPosix
import PortFixture
import StateMachines
import Testing

/// A server that passes the text of a whole request to a function.
private final class Server: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let serve: @Sendable (String, any Channel) -> Void
    private var request = ""

    init(_ serve: @escaping @Sendable (String, any Channel) -> Void) { self.serve = serve }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        request += String(buffer: unwrapInboundIn(data))
        if request.hasSuffix("{}") { serve(request, context.channel) }
    }
}

@Suite(.timeLimit(.minutes(1))) struct JSONPostTests {
    private let loop = MultiThreadedEventLoopGroup.singleton.next()

    private static func destination(port: Int) -> PostDestination {
        PostDestination(server: Endpoint(host: "127.0.0.1", port: port), authority: "shop", target: "/events?a=1")
    }

    private func listen(_ serve: @escaping @Sendable (String, any Channel) -> Void) async throws -> any Channel {
        try await ServerBootstrap(group: loop).childChannelInitializer { channel in
            channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(Server(serve)) }
        }.bind(host: "127.0.0.1", port: 0).get()
    }

    /// Posts to a server that writes `reply` for the request, and then closes the connection.
    private func post(bodyByteLimit: Int = 1000, reply: @escaping @Sendable (String) -> String) async throws
        -> PostOutcome
    {
        let server = try await listen { request, channel in
            channel.writeAndFlush(ByteBuffer(string: reply(request))).whenComplete { _ in channel.close(promise: nil) }
        }
        defer { server.close(promise: nil) }
        return await JSONPost.send(
            ByteBuffer(string: "{}"), to: Self.destination(port: try #require(server.localAddress?.port)),
            bodyByteLimit: bodyByteLimit, timeout: .seconds(50))
    }

    @Test func `the server gets the request, and the caller gets the response`() async throws {
        let outcome = try await post { "HTTP/1.1 201 Created\r\nContent-Length: \($0.utf8.count)\r\n\r\n\($0)" }
        guard case .responded(let response) = outcome else { throw Unexpected(outcome: outcome) }
        #expect(response.status == 201)
        #expect(
            String(decoding: response.body, as: UTF8.self) == """
                POST /events?a=1 HTTP/1.1\r\nHost: shop\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\
                Connection: close\r\n\r\n{}
                """)
    }

    @Test func `a response that is cut off is incomplete, unless its body has exceeded the limit`() async throws {
        let text = "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nmilk"
        let within = try await post(bodyByteLimit: 4) { _ in text }
        guard case .incomplete(let part, .error) = within else { throw Unexpected(outcome: within) }
        #expect(part.status == 200 && part.body == Array("milk".utf8))
        #expect(try await post(bodyByteLimit: 3) { _ in text } == .responded(part))
    }

    @Test func `a request is unsent if the connection is refused, and unanswered if it is closed`() async throws {
        let refused = await JSONPost.send(
            ByteBuffer(string: "{}"), to: Self.destination(port: try reservePort()), bodyByteLimit: 0,
            timeout: .seconds(50))
        guard case .unsent(.error) = refused else { throw Unexpected(outcome: refused) }
        let closed = try await post { _ in "" }
        guard case .unanswered(.error) = closed else { throw Unexpected(outcome: closed) }
    }

    @Test(arguments: [true, false])
    func `a deadline closes the connection, and can be moved`(isSent: Bool) async throws {
        let loop = loop
        let (outcome, closing) = (loop.makePromise(of: PostOutcome.self), loop.makePromise(of: Void.self))
        let post = try await loop.submit {
            NIOLoopBound(JSONPost(on: loop, bodyByteLimit: 0) { outcome.succeed($0) }, eventLoop: loop)
        }.get()
        let server = try await listen { _, channel in
            channel.closeFuture.cascade(to: closing)
            post.value.end(in: .zero)
        }
        defer { server.close(promise: nil) }
        let destination = Self.destination(port: try #require(server.localAddress?.port))
        loop.execute {
            post.value.end(in: isSent ? .seconds(500) : .zero)
            post.value.send(ByteBuffer(string: "{}"), to: destination)
        }
        #expect(try await outcome.futureResult.get() == (isSent ? .unanswered(.deadline) : .unsent(.deadline)))
        if isSent { try await closing.futureResult.get() } else { closing.succeed() }
    }
}

private struct Unexpected: Error {
    let outcome: PostOutcome
}
