import ConnectionAdmission
import NIOCore
import StateMachines

/// A TCP listener. It creates an ``RPCConnection`` for each incoming connection, spread over
/// the event loops of a group.
public final class RPCListener: Sendable {
    /// The endpoint that it listens on, with the port that the system chose if 0 was requested.
    public let endpoint: Endpoint
    private let listener: BoundListener

    private init(_ listener: BoundListener) {
        endpoint = listener.endpoint
        self.listener = listener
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
        var listener = Listener(for: .rpc, at: endpoint, on: group) { channel, _ in
            try prepareChannel(channel)
        } serve: { channel in
            let handshake = counts.handshakeBegan(at: Instant(channel.eventLoop.now)) {
                observer?(.displaced(isNew: counts.displacements.isDue(at: Instant(NIODeadline.now()))))
                channel.close(promise: nil)
            }
            guard let handshake else { throw ChannelError.ioOnClosedChannel }
            let connection = RPCConnection(
                .acceptor(acceptor, counts, handshake), eventLoop: channel.eventLoop, delegate: nil,
                configuration: configuration, observer: observer)
            do {
                try channel.pipeline.syncOperations.addHandler(ConnectionHandler(connection))
            } catch {
                counts.handshakeEnded(handshake)
                throw error
            }
        }
        listener.watermarks = configuration.watermarks
        let bound = try await listener.bind()
        observer?(.listening(bound.endpoint))
        return RPCListener(bound)
    }

    /// Stops accepting connections, and returns when the port is free. Open connections stay open until
    /// their delegates close them.
    public func close() async {
        await listener.stopAccepting()
    }

    /// Closes the port and all of its connections, which have `grace` to write the frames that are queued.
    package func closeWithConnections(grace: Duration) async {
        await listener.close(grace: grace)
    }
}

extension RPCConfiguration {
    var watermarks: ChannelOptions.Types.WriteBufferWaterMark {
        .init(low: channelLowWatermark, high: channelHighWatermark)
    }
}
