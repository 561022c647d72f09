import NIOCore
import NIOHTTP1
import NIOPosix
import StateMachines

/// One HTTP request on a connection of its own. Only code on its event loop may use it.
package final class JSONPost: ChannelInboundHandler {
    package typealias InboundIn = HTTPClientResponsePart

    private let eventLoop: any EventLoop
    private let bodyByteLimit: Int
    private var next: ((PostOutcome) -> Void)?
    private var deadline: NIODeadline = .distantFuture
    private var timer: Scheduled<Void>?
    private var channel: (any Channel)?
    /// Whether the request has begun to leave, which with TLS follows the handshake.
    private var isSent: Bool = false
    private var response: PostOutcome.Response?

    /// Creates a post that calls `next` once. It stops reading as soon as the body of the response exceeds the limit.
    package init(on eventLoop: any EventLoop, bodyByteLimit: Int, then next: @escaping (PostOutcome) -> Void) {
        (self.eventLoop, self.bodyByteLimit, self.next) = (eventLoop, bodyByteLimit, next)
    }

    /// Posts JSON from a task. The server has `timeout` to accept the connection, and the same again to respond.
    package static func send(_ json: ByteBuffer, to destination: PostDestination, bodyByteLimit: Int, timeout: Duration)
        async -> PostOutcome
    {
        let eventLoop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
        return await withCheckedContinuation { continuation in
            eventLoop.execute {
                let post = JSONPost(on: eventLoop, bodyByteLimit: bodyByteLimit) { continuation.resume(returning: $0) }
                post.send(json, to: destination, connectTimeout: timeout) { post.end(in: timeout) }
            }
        }
    }

    /// Sets the deadline, or moves it.
    package func end(in time: Duration) {
        timer?.cancel()
        deadline = .now() + TimeAmount(max(time, .zero))
        timer = eventLoop.assumeIsolated().scheduleTask(deadline: deadline) { [self] in interrupt(by: .deadline) }
    }

    /// Connects, and sends the request unless the deadline has passed by then.
    package func send(
        _ json: ByteBuffer, to destination: PostDestination, connectTimeout: Duration = .seconds(10),
        whenConnected: @escaping () -> Void = {}
    ) {
        let connection: EventLoopFuture<any Channel> = ClientBootstrap(group: eventLoop)
            .connectTimeout(TimeAmount(connectTimeout))
            .connect(host: destination.server.host, port: destination.server.port)
        connection.assumeIsolated().whenComplete { [self] result in
            do {
                let channel: any Channel = try result.get()
                guard next != nil, .now() < deadline else { return channel.close(promise: nil) }
                self.channel = channel
                whenConnected()
                try write(json, to: destination, on: channel)
            } catch {
                interrupt(by: .error("\(error)"))
            }
        }
    }

    package func channelRead(context _: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head): response = PostOutcome.Response(status: head.status.code, headers: head.headers)
        case .body(let bytes):
            response?.body += bytes.readableBytesView
            if let response, response.body.count > bodyByteLimit { finish(.responded(response)) }
        case .end: if let response { finish(.responded(response)) }
        }
    }

    package func errorCaught(context _: ChannelHandlerContext, error: any Error) { interrupt(by: .error("\(error)")) }

    package func channelInactive(context _: ChannelHandlerContext) {
        interrupt(by: .error("the connection was closed"))
    }

    private func write(_ json: ByteBuffer, to destination: PostDestination, on channel: any Channel) throws {
        let pipeline: ChannelPipeline.SynchronousOperations = channel.pipeline.syncOperations
        try destination.encrypt?(channel)
        try pipeline.addHTTPClientHandlers()
        try pipeline.addHandler(self)
        let headers: HTTPHeaders = [
            "Host": destination.authority, "Content-Type": "application/json",
            "Content-Length": "\(json.readableBytes)", "Connection": "close",
        ]
        let request = HTTPRequestHead(version: .http1_1, method: .POST, uri: destination.target, headers: headers)
        let sent: EventLoopPromise<Void> = eventLoop.makePromise()
        sent.futureResult.assumeIsolated().whenSuccess { self.isSent = true }
        pipeline.write(NIOAny(HTTPClientRequestPart.head(request)), promise: sent)
        pipeline.write(NIOAny(HTTPClientRequestPart.body(.byteBuffer(json))), promise: nil)
        pipeline.writeAndFlush(NIOAny(HTTPClientRequestPart.end(nil)), promise: nil)
    }

    private func interrupt(by cause: PostOutcome.Interruption) {
        guard isSent else { return finish(.unsent(cause)) }
        finish(response.map { .incomplete($0, cause) } ?? .unanswered(cause))
    }

    private func finish(_ outcome: PostOutcome) {
        next.take()?(outcome)
        timer.take()?.cancel()
        let open: (any Channel)? = channel.take()
        open?.close(promise: nil)
    }
}
