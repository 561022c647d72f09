import ArchivePlaces
import NIOCore
import NIOHTTP1
import NIOPosix
import StateMachines
import TableTriggers

/// Posts each batch on a connection of its own, and closes that at the deadline.
final class URLFunction: FunctionPort {
    private let url: FunctionURL
    private let loop: JobLoop
    private weak var post: EventPost?

    init(_ url: FunctionURL, on loop: JobLoop) { (self.url, self.loop) = (url, loop) }

    func deliver(_ records: [TriggerRecord], until deadline: Instant, then next: @escaping (DeliveryOutcome) -> Void) {
        guard let eventLoop = MultiThreadedEventLoopGroup.currentEventLoop else {
            preconditionFailure("a function is called outside of its job's loop")
        }
        let post = EventPost(on: eventLoop) { [loop] outcome in loop.after(.zero) { next(outcome) } }
        self.post = post
        move(deadline: deadline)
        post.send(ByteBuffer(bytes: LambdaFormat.event(records)), to: url)
    }

    func move(deadline: Instant) { post?.end(in: loop.now.duration(to: deadline)) }
}

private final class EventPost: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart

    private let eventLoop: any EventLoop
    private var next: ((DeliveryOutcome) -> Void)?
    private var deadline: NIODeadline = .distantPast
    private var timer: Scheduled<Void>?
    private var channel: (any Channel)?
    /// Whether the request has begun to leave, which with TLS follows the handshake.
    private var isSent: Bool = false
    private var head: HTTPResponseHead?
    private var body: [UInt8] = []

    init(on eventLoop: any EventLoop, then next: @escaping (DeliveryOutcome) -> Void) {
        (self.eventLoop, self.next) = (eventLoop, next)
    }

    func end(in time: Duration) {
        timer?.cancel()
        deadline = .now() + TimeAmount(max(time, .zero))
        timer = eventLoop.assumeIsolated().scheduleTask(deadline: deadline) { [self] in
            finish(isSent ? .overdue : .unavailable("it cannot be reached in time"))
        }
    }

    func send(_ event: ByteBuffer, to url: FunctionURL) {
        ClientBootstrap(group: eventLoop).connect(host: url.host, port: url.port).assumeIsolated().whenComplete {
            do { try self.write(event, to: url, on: $0.get()) } catch { self.fail("\(error)") }
        }
    }

    func channelRead(context _: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let received): head = received
        case .body(let bytes):
            body += bytes.readableBytesView
            if body.count > LambdaFormat.responseByteLimit { judge() }
        case .end: judge()
        }
    }

    func errorCaught(context _: ChannelHandlerContext, error: any Error) { fail("\(error)") }

    func channelInactive(context _: ChannelHandlerContext) { fail("the connection was closed") }

    private func write(_ event: ByteBuffer, to url: FunctionURL, on channel: any Channel) throws {
        guard next != nil, .now() < deadline else { return channel.close(promise: nil) }
        self.channel = channel
        let pipeline: ChannelPipeline.SynchronousOperations = channel.pipeline.syncOperations
        try url.encrypt?(channel)
        try pipeline.addHTTPClientHandlers()
        try pipeline.addHandler(self)
        let headers: HTTPHeaders = [
            "Host": url.authority, "Content-Type": "application/json", "Content-Length": "\(event.readableBytes)",
            "Connection": "close",
        ]
        let request = HTTPRequestHead(version: .http1_1, method: .POST, uri: url.target, headers: headers)
        let sent: EventLoopPromise<Void> = eventLoop.makePromise()
        sent.futureResult.assumeIsolated().whenSuccess { self.isSent = true }
        pipeline.write(NIOAny(HTTPClientRequestPart.head(request)), promise: sent)
        pipeline.write(NIOAny(HTTPClientRequestPart.body(.byteBuffer(event))), promise: nil)
        pipeline.writeAndFlush(NIOAny(HTTPClientRequestPart.end(nil)), promise: nil)
    }

    private func judge() {
        guard let head else { return }
        let hasError: Bool = head.headers.contains(name: "X-Amz-Function-Error")
        finish(LambdaFormat.outcome(ofStatus: head.status.code, hasFunctionError: hasError, body: body))
    }

    private func fail(_ reason: String) {
        guard isSent else { return finish(.unavailable("it cannot be reached: \(reason)")) }
        // A relay takes the connection even if the function is down.
        finish(
            head == nil
                ? .interrupted("it has not responded: \(reason)") : .failed("its response is incomplete: \(reason)"))
    }

    private func finish(_ outcome: DeliveryOutcome) {
        next.take()?(outcome)
        head = nil
        timer.take()?.cancel()
        let open: (any Channel)? = channel.take()
        open?.close(promise: nil)
    }
}
