import HTTPServing
import NIOCore
import NIOEmbedded
import NIOHTTP1
import Testing

@Suite("The ways to respond")
struct ResponderTests {
    private static let get: String = "GET /a HTTP/1.1\r\nHost: a\r\n\r\n"
    private let api: ManualAPI = ManualAPI()

    @Test func `a pipelined request reaches the handler only after the response to the one before`() throws {
        let client: Client = try Client(of: api)
        try client.send(Self.get + "HEAD /b HTTP/1.1\r\nHost: a\r\n\r\n")
        #expect(api.paths == ["/a"])
        api.responder?.respond(with: HTTPReply(text: "first"))
        #expect(try api.paths == ["/a", "/b"] && client.received().hasSuffix("\r\n\r\nfirst"))
        api.responder?.respond(with: HTTPReply(text: "second"))
        #expect(try client.received().hasSuffix("Content-Length: 6\r\n\r\n"))
    }

    @Test(arguments: [false, true])
    func `a body is invited only when the handler has room`(isRefused: Bool) throws {
        let client: Client = try Client(of: api)
        api.room = .awaited
        #expect(
            try client.send("PUT /a HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n") == "")
        api.responder?.continueBody(unless: isRefused ? HTTPReply(.tooManyRequests) : nil)
        #expect(try client.received().statuses == [isRefused ? 429 : 100])
        #expect(client.channel.isActive != isRefused)
    }

    @Test func `the next part waits until the client has read`() throws {
        let client: Client = try Client(of: api)
        try client.send(Self.get)
        let responder: Responder = try #require(api.responder)
        client.setWritable(false)
        responder.send(HTTPReply(text: "a")) { responder.respond(with: HTTPReply(text: "bc")) }
        #expect(try client.received().hasSuffix("\r\n\r\n1\r\na\r\n"))
        client.setWritable(true)
        #expect(try client.received() == "2\r\nbc\r\n0\r\n\r\n" && client.channel.isActive)
    }

    @Test func `a stop ends a wait with the handler's response to that fault`() throws {
        let client: Client = try Client(of: api)
        try client.send(Self.get)
        #expect(api.responder?.beginWait() == true)
        client.channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        #expect(try client.received().statuses == [503])
        #expect(api.events == [.opened(isRestricted: false), .answered(status: 503), .closing, .closed(.stopped)])
    }

    @Test func `a stream without heartbeats has no timeout, but its end has one`() throws {
        let client: Client = try Client(of: api)
        try client.send(Self.get)
        api.responder?.beginStream(with: HTTPReply(text: "a"))
        client.channel.embeddedEventLoop.advanceTime(by: .hours(1))
        #expect(try client.received().hasSuffix("\r\n\r\n1\r\na\r\n") && api.events.last == .heartbeat)
        try client.channel.pipeline.syncOperations.addHandler(HalfClosure(), position: .first)
        api.responder?.stream(ByteBuffer(string: "b"), isLast: true)
        #expect(try client.received() == "1\r\nb\r\n0\r\n\r\n" && client.channel.isActive)
        client.channel.embeddedEventLoop.advanceTime(by: .seconds(31))
        #expect(api.events.last == .closed(.finished))
    }

    @Test func `a connection that has ended releases its handler`() throws {
        weak var released: ManualAPI?
        do {
            let api: ManualAPI = ManualAPI()
            released = api
            let client: Client = try Client(of: api)
            try client.send(Self.get)
            _ = try client.channel.finish()
        }
        #expect(released == nil)
    }
}

/// Keeps a channel open when only its output is closed, as a socket does.
private final class HalfClosure: ChannelOutboundHandler {
    typealias OutboundIn = ByteBuffer

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        if mode == .all { context.close(promise: promise) }
    }
}
