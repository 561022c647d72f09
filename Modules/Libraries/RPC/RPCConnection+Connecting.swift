import ConnectionAdmission
import NIOCore
import NIOPosix
import RPCFraming
import StateMachines

extension RPCConnection {
    /// Starts to open a connection, and returns it at once. Must be called on `eventLoop`.
    ///
    /// Frames can be sent from now on; they are queued until the handshake is done. The delegate learns whether the
    /// connection could be opened. If a node other than `expecting` answers, the connection is closed: addresses are
    /// reused, identities are not.
    public static func connect(
        to endpoint: Endpoint, with dialer: PeerDialer, expecting nodeID: NodeID? = nil, on eventLoop: any EventLoop,
        delegate: any RPCConnectionDelegate
    ) -> RPCConnection {
        eventLoop.preconditionInEventLoop()
        let connection = RPCConnection(
            .initiator(dialer.hello, expecting: nodeID), eventLoop: eventLoop, delegate: delegate,
            configuration: dialer.configuration, observer: dialer.observer)
        connection.admitAcceptor = dialer.admit
        guard (1...65_535).contains(endpoint.port) else {
            connection.channelClosed(.transport("cannot connect to \(endpoint): the port must be 1 to 65535"))
            return connection
        }
        // In a later turn of the loop, so that the caller has the connection before it can fail.
        eventLoop.flatSubmit { dialer.openEncryptedChannel(to: endpoint, on: eventLoop) }
            .assumeIsolated()
            .whenComplete { connection.connected($0) }
        return connection
    }

    /// Takes over a connected channel. For a host with several addresses NIO opens a channel for each, and this is the
    /// one that connected first. Adding the handler only now misses nothing, because the initiator sends first.
    private func connected(_ result: Result<(any Channel, ProtocolFeatures), any Error>) {
        switch result {
        case .success((let channel, let features)):
            furtherFeatures = features
            do {
                try channel.pipeline.syncOperations.addHandler(ConnectionHandler(self))
            } catch {
                channelClosed(ConnectionCloseReason(connecting: error))
                channel.close(promise: nil)
            }
        case .failure(let error):
            let toApplication: Bool = if case .initiator(let hello, _) = side { hello.isOfApplication } else { false }
            channelClosed(ConnectionCloseReason(connecting: error, toApplication: toApplication))
        }
    }
}

extension PeerDialer {
    /// Opens a channel, with TLS if the dialer has it, and returns it with the features to add to the hello.
    fileprivate func openEncryptedChannel(
        to endpoint: Endpoint, on eventLoop: any EventLoop
    ) -> EventLoopFuture<(any Channel, ProtocolFeatures)> {
        let opening = openChannel(to: endpoint, on: eventLoop)
        guard let encryption else { return opening.map { ($0, []) } }
        return opening.flatMap { channel in
            let handshake = eventLoop.makePromise(of: ChannelEncryption.PlaintextFallback?.self)
            let timer = eventLoop.scheduleTask(in: TimeAmount(configuration.handshakeTimeout)) {
                handshake.fail(ConnectionCloseReason.handshakeTimeout)
                channel.close(promise: nil)
            }
            encryption.encrypt(channel, to: hostName ?? endpoint.host).always { _ in timer.cancel() }.cascade(
                to: handshake)
            return handshake.futureResult.flatMap { fallback in
                guard let fallback else { return eventLoop.makeSucceededFuture((channel, [])) }
                return openChannel(to: endpoint, on: eventLoop).map { ($0, fallback($0)) }
            }
        }
    }

    private func openChannel(to endpoint: Endpoint, on eventLoop: any EventLoop) -> EventLoopFuture<any Channel> {
        let bootstrap = ClientBootstrap(group: eventLoop)
            .connectTimeout(TimeAmount(configuration.connectTimeout))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(.writeBufferWaterMark, value: configuration.watermarks)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try TCPKeepalive.enable(on: channel)
                    try prepareChannel(channel)
                }
            }
        if let address = try? SocketAddress(ipAddress: endpoint.host, port: endpoint.port) {
            return bootstrap.connect(to: address)
        }
        let resolver = ConnectionResolver(of: endpoint.host, on: eventLoop)
        return bootstrap.resolver(resolver).connect(host: endpoint.host, port: endpoint.port).flatMapErrorThrowing {
            guard resolver.isAbandoned else { throw $0 }
            throw ConnectionCloseReason.slowNameServer(for: endpoint.host)
        }
    }
}
