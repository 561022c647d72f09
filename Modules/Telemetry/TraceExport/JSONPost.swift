import NIOCore
import NIOHTTP1
import NIOPosix
import StateMachines

/// One HTTP request on a connection of its own.
final class JSONPost: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    /// The time limit for connecting, and that for the response. A node that stops may have to wait for two requests.
    private static let timeout = TimeAmount.seconds(1)

    private struct NoResponse: Error, CustomStringConvertible {
        var description: String { "it has closed the connection, or has not responded within a second" }
    }

    private let head: HTTPRequestHead
    private let body: ByteBuffer
    private let result: EventLoopPromise<CollectorResponse>
    /// What has arrived of the response.
    private var response: CollectorResponse?
    private var timer: Scheduled<Void>?

    private init(head: HTTPRequestHead, body: ByteBuffer, result: EventLoopPromise<CollectorResponse>) {
        self.head = head
        self.body = body
        self.result = result
    }

    /// Posts JSON, and returns the response. Throws if there is no connection or no response in time.
    static func send(_ json: ByteBuffer, to server: Endpoint, path: String) async throws -> CollectorResponse {
        let head = HTTPRequestHead(
            version: .http1_1, method: .POST, uri: path,
            headers: [
                "Host": "\(server)", "Content-Type": "application/json", "Content-Length": "\(json.readableBytes)",
                "Connection": "close",
            ])
        let channel = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .connectTimeout(timeout).connect(host: server.host, port: server.port).get()
        let result = channel.eventLoop.makePromise(of: CollectorResponse.self)
        defer { channel.close(promise: nil) }
        channel.eventLoop.submit {
            try channel.pipeline.syncOperations.addHTTPClientHandlers()
            try channel.pipeline.syncOperations.addHandler(JSONPost(head: head, body: json, result: result))
        }.cascadeFailure(to: result)
        return try await result.futureResult.get()
    }

    func handlerAdded(context: ChannelHandlerContext) {
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: Self.timeout) { self.finish() }
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        context.write(wrapOutboundOut(.body(.byteBuffer(body))), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            response = CollectorResponse(status: head.status.code)
        case .body(let bytes):
            let room = CollectorResponse.bodyByteLimit - (response?.body.count ?? 0)
            response?.body += bytes.readableBytesView.prefix(room)
        case .end:
            finish()
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        finish(or: error)
    }

    func channelInactive(context: ChannelHandlerContext) {
        finish()
    }

    /// Returns what has arrived of the response, or an error if not even its status has.
    private func finish(or error: any Error = NoResponse()) {
        timer.take()?.cancel()
        result.completeWith(response.map { .success($0) } ?? .failure(error))
    }
}
