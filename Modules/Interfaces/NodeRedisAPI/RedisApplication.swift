public import ConnectionAdmission
import NIOCore
import NIOPosix
import NodeCore
public import ServiceLifecycle
import StateMachines

/// A server for a ``RedisAPI``. It runs until it is stopped.
///
/// In a `ServiceGroup`, a graceful shutdown closes the port and idle connections at once, lets commands in progress
/// finish, and closes the remaining connections after ``RedisAPIConfiguration/stopGrace``. Cancelling the task closes
/// everything at once.
public struct RedisApplication: Service {
    let api: RedisAPI
    let endpoint: Endpoint
    let group: any EventLoopGroup
    let onListening: @Sendable (Int) -> Void

    /// Listens and serves until it is stopped. Call it once for each server.
    public func run() async throws(ListenFailure) {
        let channels = OpenChannels()
        let listener: any Channel
        do {
            listener = try await bootstrap(channels).bind(host: endpoint.host, port: endpoint.port).get()
        } catch {
            throw ListenFailure(error, of: .redis, at: endpoint)
        }
        onListening(listener.localAddress?.port ?? endpoint.port)
        // Throws if the task is cancelled, which stops the server too.
        try? await gracefulShutdown()
        try? await listener.close().get()
        await channels.close(grace: Task.isCancelled ? .zero : api.configuration.stopGrace)
    }

    private func bootstrap(_ channels: OpenChannels) -> ServerBootstrap {
        ServerBootstrap.listener(on: group)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelInitializer { [api] channel in
                guard channels.add(channel) else { return channel.close() }
                return channel.eventLoop.makeCompletedFuture { try api.serve(channel) }
            }
    }
}

extension RedisAPI {
    /// Serves a new channel, on its event loop, if there is room for another connection.
    func serve(_ channel: any Channel) throws {
        let handlers = channel.pipeline.syncOperations
        switch connections.admit(at: Instant(channel.eventLoop.now), close: { channel.close(promise: nil) }) {
        case .admitted(let place):
            channel.closeFuture.whenComplete { _ in self.connections.leave(place) }
            return try handlers.addHandler(RedisConnection(api: self, place: place, channel: channel))
        case .restricted(let place):
            // The reserve is for health checks.
            connections.leave(place)
        case .refused:
            break
        }
        observer?(.refused)
        try handlers.addHandler(RefusingHandler())
    }
}

/// Tells a client that there is no room for its connection, and closes it.
private final class RefusingHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    func channelActive(context: ChannelHandlerContext) {
        context.writeAndFlush(NIOAny(ByteBuffer(string: "-ERR max number of clients reached\r\n")), promise: nil)
        context.close(promise: nil)
    }
}
