import CPlatformCalls
import Gossip
import NIOCore
import NIOPosix
import RPC
import StateMachines

/// The UDP socket of the gossip. It has the same port number as the reliable channel.
package final class GossipSocket: Sendable {
    /// What the socket's owner does with its traffic. All of it is called on the socket's event loop.
    package struct Handlers: Sendable {
        /// Takes a valid datagram.
        let receive: @Sendable (GossipDatagram, GossipAddress) -> Void
        /// Returns the packets for a datagram.
        package var seal: @Sendable (ByteBuffer) -> [ByteBuffer] = { [$0] }
        /// Returns the datagram in a packet, or `nil` if that is not to be trusted.
        package var open: @Sendable (ByteBuffer, Endpoint) -> ByteBuffer? = { bytes, _ in bytes }
        package var ignored: @Sendable (DecodingFailure, GossipAddress) -> Void = { _, _ in }
        package var failed: @Sendable (any Error) -> Void = { _ in }

        package init(receive: @escaping @Sendable (GossipDatagram, GossipAddress) -> Void) {
            self.receive = receive
        }
    }

    private let channel: any Channel
    private let handlers: Handlers

    private init(channel: any Channel, handlers: Handlers) {
        self.channel = channel
        self.handlers = handlers
    }

    package var eventLoop: any EventLoop { channel.eventLoop }

    /// Binds the socket.
    package static func bind(host: String, port: Int, eventLoop: any EventLoop, handlers: Handlers) async throws
        -> GossipSocket
    {
        let channel = try await DatagramBootstrap(group: eventLoop)
            .channelOption(.socketOption(.so_reuseaddr), value: 0)
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(DatagramHandler(handlers))
                }
            }
            .bind(host: host, port: port).get()
        return GossipSocket(channel: channel, handlers: handlers)
    }

    /// Sends a datagram, which may be lost. Call it on the socket's event loop.
    ///
    /// It bypasses the channel, which would close the socket for good if the system rejects one datagram. That happens
    /// if the member has an address of the other IP version, if there is no route to it, or if a firewall forbids it.
    package func send(_ datagram: GossipDatagram, to address: GossipAddress) {
        // On macOS, a socket of IPv6 reaches an address of IPv4 only in its mapped form.
        let isMapped: Bool = channel.localAddress?.protocol == .inet6 && !address.host.contains(":")
        let host: String = isMapped ? "::ffff:\(address.host)" : address.host
        guard let remote = try? SocketAddress(ipAddress: host, port: Int(address.port)) else { return }
        var bytes = channel.allocator.buffer(capacity: GossipDatagram.byteLimit)
        datagram.encode(into: &bytes)
        for bytes in handlers.seal(bytes) { send(bytes, to: remote) }
    }

    private func send(_ bytes: ByteBuffer, to remote: SocketAddress) {
        do {
            try channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: NIOBSDSocket.Handle.self) { socket in
                try bytes.withUnsafeReadableBytes { bytes in
                    try remote.withSockAddr { name, size in
                        let result: Int = toystore_send_datagram(socket, bytes.baseAddress, bytes.count, name, size)
                        if result < 0 { throw IOError(errnoCode: Int32(-result), reason: "sendto") }
                    }
                }
            }
        } catch {
            handlers.failed(error)
        }
    }

    /// Closes the socket.
    package func close() async {
        try? await channel.close().get()
    }
}

private final class DatagramHandler: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>

    private let handlers: GossipSocket.Handlers

    init(_ handlers: GossipSocket.Handlers) {
        self.handlers = handlers
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let envelope = unwrapInboundIn(data)
        guard let sender = Endpoint(envelope.remoteAddress),
            let address = GossipAddress(host: sender.host, port: UInt16(truncatingIfNeeded: sender.port))
        else { return }
        guard var bytes = handlers.open(envelope.data, sender) else { return }
        do throws(DecodingFailure) {
            handlers.receive(try GossipDatagram(decoding: &bytes), address)
        } catch {
            handlers.ignored(error, address)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        handlers.failed(error)
    }
}
