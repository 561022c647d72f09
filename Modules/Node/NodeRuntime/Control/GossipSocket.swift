import Glibc
import Gossip
import NIOCore
import NIOPosix
import NodeSecurity
import RPC
import StateMachines

/// The UDP socket of the gossip. It has the same port number as the listener for peers and clients.
final class GossipSocket: Sendable {
    private let channel: any Channel
    private let seal: GossipSeal?
    private let observers: NodeObservers

    private init(channel: any Channel, seal: GossipSeal?, observers: NodeObservers) {
        self.seal = seal
        self.channel = channel
        self.observers = observers
    }

    /// Binds the socket. `receive` is called on the event loop with each valid datagram.
    static func bind(
        host: String, port: Int, eventLoop: any EventLoop, seal: GossipSeal? = nil, observers: NodeObservers,
        receive: @escaping @Sendable (GossipDatagram, GossipAddress) -> Void
    ) async throws -> GossipSocket {
        let channel = try await DatagramBootstrap(group: eventLoop)
            .channelOption(.socketOption(.so_reuseaddr), value: 0)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(
                        DatagramHandler(seal: seal, observers: observers, receive: receive))
                }
            }
            .bind(host: host, port: port).get()
        return GossipSocket(channel: channel, seal: seal, observers: observers)
    }

    /// Sends a datagram, which may be lost. Call it on the socket's event loop.
    ///
    /// It bypasses the channel, which would close the socket for good if the system rejects one datagram. That happens
    /// if the member has an address of the other IP version, if there is no route to it, or if a firewall forbids it.
    func send(_ datagram: GossipDatagram, to address: GossipAddress) {
        guard let remote = try? SocketAddress(ipAddress: address.host, port: Int(address.port)) else { return }
        var bytes = channel.allocator.buffer(capacity: GossipDatagram.byteLimit)
        datagram.encode(into: &bytes)
        for bytes in seal?.seal(bytes) ?? [bytes] { send(bytes, to: remote) }
    }

    private func send(_ bytes: ByteBuffer, to remote: SocketAddress) {
        do {
            try channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) { socket in
                try bytes.withUnsafeReadableBytes { bytes in
                    try remote.withSockAddr { name, size in
                        guard sendto(socket, bytes.baseAddress, bytes.count, 0, name, socklen_t(size)) < 0 else {
                            return
                        }
                        throw IOError(errnoCode: errno, reason: "sendto")
                    }
                }
            }
        } catch {
            observers.observe(.message(.datagramsFailed(error)))
        }
    }

    /// Closes the socket.
    func close() async {
        try? await channel.close().get()
    }
}

private final class DatagramHandler: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>

    private let seal: GossipSeal?
    private let observers: NodeObservers
    private let receive: @Sendable (GossipDatagram, GossipAddress) -> Void

    init(
        seal: GossipSeal?, observers: NodeObservers,
        receive: @escaping @Sendable (GossipDatagram, GossipAddress) -> Void
    ) {
        self.seal = seal
        self.observers = observers
        self.receive = receive
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let envelope = unwrapInboundIn(data)
        guard let sender = Endpoint(envelope.remoteAddress),
            let address = GossipAddress(host: sender.host, port: UInt16(truncatingIfNeeded: sender.port))
        else { return }
        guard var bytes = seal == nil ? envelope.data : seal?.open(envelope.data, from: "\(sender)") else { return }
        do throws(DecodingFailure) {
            receive(try GossipDatagram(decoding: &bytes), address)
        } catch {
            observers.observe(.message(.datagramIgnored(error, from: address)))
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        observers.observe(.message(.datagramsFailed(error)))
    }
}
