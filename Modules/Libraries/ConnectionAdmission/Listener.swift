import NIOCore
import NIOPosix
import StateMachines

/// Adds handlers to a new channel of a listener, on its event loop, before anything else is in its pipeline. They see
/// every byte of the connection in both directions, so this is the place for TLS. An error closes the channel.
package typealias ChannelPreparation = @Sendable (any Channel, ListenFailure.Listener) throws -> Void

/// A TCP port of a node, and the protocol that is spoken there.
package struct Listener: Sendable {
    /// The levels of buffered bytes at which a connection stops being writable, and becomes writable again.
    package var watermarks = ChannelOptions.Types.WriteBufferWaterMark(low: 32 << 10, high: 64 << 10)
    /// Whether a connection stays open for responses after the client has ended its input.
    package var allowsHalfClosure = false
    /// The size of a connection's buffer for input, until its reads show that it needs another.
    package var firstReadBytes: Int = 2048

    private let kind: ListenFailure.Listener
    private let endpoint: Endpoint
    private let group: any EventLoopGroup
    private let prepareChannel: ChannelPreparation
    private let serve: @Sendable (any Channel) throws -> Void

    /// Describes a listener. `serve` adds the handlers of the protocol to each new channel, after `prepareChannel`.
    /// They must end the connection at a `ChannelShouldQuiesceEvent`, once its requests are answered.
    package init(
        for kind: ListenFailure.Listener, at endpoint: Endpoint, on group: any EventLoopGroup,
        prepareChannel: @escaping ChannelPreparation, serve: @escaping @Sendable (any Channel) throws -> Void
    ) {
        self.kind = kind
        self.endpoint = endpoint
        self.group = group
        self.prepareChannel = prepareChannel
        self.serve = serve
    }

    /// Binds the port, and returns once connections are accepted.
    package func bind() async throws(ListenFailure) -> BoundListener {
        let connections = OpenChannels()
        let bootstrap = ServerBootstrap(group: group)
            .serverChannelOption(.backlog, value: 1024)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    // The accepted sockets inherit it.
                    try TCPKeepalive.enable(on: channel)
                    try channel.pipeline.syncOperations.addHandler(AcceptBackoffHandler.forListeners())
                }
            }
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.allowRemoteHalfClosure, value: allowsHalfClosure)
            .childChannelOption(.writeBufferWaterMark, value: watermarks)
            .childChannelOption(
                .recvAllocator,
                value: AdaptiveRecvByteBufferAllocator(minimum: 64, initial: firstReadBytes, maximum: 65536)
            )
            .childChannelInitializer { channel in
                guard connections.add(channel) else { return channel.close() }
                return channel.eventLoop.makeCompletedFuture {
                    try prepareChannel(channel, kind)
                    try serve(channel)
                }
            }
        do {
            let channel = try await bootstrap.bind(host: endpoint.host, port: endpoint.port).get()
            let bound = Endpoint(host: endpoint.host, port: channel.localAddress?.port ?? endpoint.port)
            return BoundListener(endpoint: bound, channel: channel, connections: connections)
        } catch {
            throw ListenFailure(error, of: kind, at: endpoint)
        }
    }
}

/// A listener that has its port, with the connections that it has accepted.
package struct BoundListener: Sendable {
    /// The endpoint, with the port that the system chose if 0 was requested.
    package let endpoint: Endpoint
    fileprivate let channel: any Channel
    fileprivate let connections: OpenChannels

    /// Stops accepting connections, and returns when the port is free. Open connections stay open.
    package func stopAccepting() async {
        // An error means that the port is closed already.
        try? await channel.close().get()
    }

    /// Stops accepting connections, asks the open ones to end, and closes those that are left after `grace`. Returns
    /// once all are closed.
    package func close(grace: Duration) async {
        await stopAccepting()
        await connections.close(grace: grace)
    }
}
