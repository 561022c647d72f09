public import ConnectionAdmission
import NIOCore
import NIOHTTP1
import NIOPosix
import NodeCore
public import ServiceLifecycle
import StateMachines

/// A server for an ``HTTPAPI``. It runs until it is stopped.
///
/// In a `ServiceGroup`, a graceful shutdown closes the port and idle connections at once, lets requests in flight
/// finish, and closes the remaining connections after ``HTTPAPIConfiguration/stopGrace``. Cancelling the task
/// closes everything at once.
public struct HTTPApplication: Service {
    let api: HTTPAPI
    let host: String
    let port: Int
    let group: any EventLoopGroup
    let onListening: @Sendable (Int) async -> Void

    /// Listens and serves until it is stopped. Call it once for each server.
    public func run() async throws(ListenFailure) {
        let channels = OpenChannels()
        let listener: any Channel
        do {
            listener = try await bootstrap(channels).bind(host: host, port: port).get()
        } catch {
            throw ListenFailure(error, of: .http, at: Endpoint(host: host, port: port))
        }
        let bound = listener.localAddress?.port ?? port
        api.observer?(.listening(Endpoint(host: host, port: bound)))
        await onListening(bound)
        // Throws if the task is cancelled, which stops the server too.
        try? await gracefulShutdown()
        try? await listener.close().get()
        await channels.close(grace: Task.isCancelled ? .zero : api.configuration.stopGrace)
    }

    private func bootstrap(_ channels: OpenChannels) -> ServerBootstrap {
        ServerBootstrap.listener(on: group)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelOption(.writeBufferWaterMark, value: .init(low: 8 << 10, high: 16 << 10))
            .childChannelInitializer { [api] channel in
                guard channels.add(channel) else { return channel.close() }
                return channel.eventLoop.makeCompletedFuture { try api.serve(channel) }
            }
    }
}

extension HTTPAPI {
    /// Serves a new channel, on its event loop, if there is room for another connection.
    func serve(_ channel: any Channel) throws {
        let admission = connections.admit(at: Instant(channel.eventLoop.now)) { channel.close(promise: nil) }
        let (place, isRestricted): (ConnectionPlace, Bool)
        switch admission {
        case .admitted(let admitted): (place, isRestricted) = (admitted, false)
        case .restricted(let admitted): (place, isRestricted) = (admitted, true)
        case .refused:
            observer?(.refused)
            var reply = Reply(noRoom)
            reply.fields[.connection] = "close"
            try channel.pipeline.syncOperations.addHandler(RefusingHandler(reply))
            return
        }
        var limits = NIOHTTPDecoderLimitConfiguration()
        limits.maxHeaderFieldSize = configuration.headerByteLimit
        limits.maxHeaderListSize = configuration.headerListByteLimit
        limits.maxHeaderFieldCount = configuration.headerCountLimit
        let decoder = RequestDecoder(limits: limits)
        let connection = HTTPConnection(api: self, decoder: decoder, place: place, isRestricted: isRestricted)
        do {
            try channel.pipeline.syncOperations.addHandlers(ByteToMessageHandler(decoder), connection)
        } catch {
            connections.leave(place)
            throw error
        }
        observer?(.opened(isRestricted: isRestricted))
    }
}

/// Answers a connection for which there is no room, whatever it requests, and closes it.
private final class RefusingHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let reply: Reply

    init(_ reply: Reply) {
        self.reply = reply
    }

    func channelActive(context: ChannelHandlerContext) {
        var bytes = ByteBuffer()
        reply.writeHead(into: &bytes)
        bytes.writeImmutableBuffer(reply.body)
        context.writeAndFlush(wrapOutboundOut(bytes), promise: nil)
        context.close(mode: .output, promise: nil)
        // Closing a connection with unread input resets it, and the client would not get the response.
        let channel = context.channel
        context.eventLoop.scheduleTask(in: .seconds(1)) { channel.close(promise: nil) }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {}

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case ChannelEvent.inputClosed = event {
            context.close(promise: nil)
        }
    }
}
