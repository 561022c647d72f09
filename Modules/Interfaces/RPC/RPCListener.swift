public import ConnectionAdmission
public import NIOCore
import NIOPosix
public import StateMachines

/// A TCP listener. It creates an ``RPCConnection`` for each incoming connection, spread over
/// the event loops of a group.
public final class RPCListener: Sendable {
    /// The endpoint that it listens on, with the port that the system chose if 0 was requested.
    public let endpoint: Endpoint
    private let channel: any Channel

    private init(endpoint: Endpoint, channel: any Channel) {
        self.endpoint = endpoint
        self.channel = channel
    }

    /// Binds `endpoint`, and returns once connections are accepted.
    ///
    /// Clients count against `clients`, a budget that several listeners can share; other nodes do not. `prepareChannel`
    /// is called on each new channel's loop before anything else is in its pipeline, which is the place to add TLS. The
    /// failure says what is wrong and what to do about it.
    public static func bind(
        to endpoint: Endpoint, acceptor: RPCAcceptor, group: any EventLoopGroup,
        clients: ConnectionBudget? = nil, configuration: RPCConfiguration = RPCConfiguration(),
        observer: RPCObserver? = nil,
        prepareChannel: @escaping @Sendable (any Channel) throws -> Void = { _ in }
    ) async throws(ListenFailure) -> RPCListener {
        let counts = ConnectionCounts(configuration, clients: clients)
        let bootstrap = ServerBootstrap.listener(on: group)
            .childChannelOption(.writeBufferWaterMark, value: configuration.watermarks)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let handshake = counts.handshakeBegan(at: Instant(channel.eventLoop.now)) {
                        observer?(.displaced(isNew: counts.displacements.isDue(at: Instant(NIODeadline.now()))))
                        channel.close(promise: nil)
                    }
                    guard let handshake else { throw ChannelError.ioOnClosedChannel }
                    do {
                        try prepareChannel(channel)
                        let connection = RPCConnection(
                            .acceptor(acceptor, counts, handshake), eventLoop: channel.eventLoop, delegate: nil,
                            configuration: configuration, observer: observer)
                        try channel.pipeline.syncOperations.addHandler(ConnectionHandler(connection))
                    } catch {
                        counts.handshakeEnded(handshake)
                        throw error
                    }
                }
            }
        do {
            let channel = try await bootstrap.bind(host: endpoint.host, port: endpoint.port).get()
            let port = channel.localAddress?.port ?? endpoint.port
            let bound = Endpoint(host: endpoint.host, port: port)
            observer?(.listening(bound))
            return RPCListener(endpoint: bound, channel: channel)
        } catch {
            throw ListenFailure(error, of: .rpc, at: endpoint)
        }
    }

    /// Stops accepting connections, and returns when the port is free. Open connections stay open until
    /// their delegates close them.
    public func close() async {
        // An error means that the listener is closed already.
        try? await channel.close().get()
    }
}

extension RPCConfiguration {
    var watermarks: ChannelOptions.Types.WriteBufferWaterMark {
        .init(low: channelLowWatermark, high: channelHighWatermark)
    }
}
