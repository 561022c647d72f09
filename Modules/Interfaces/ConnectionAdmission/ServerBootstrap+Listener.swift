import NIOCore
import NIOPosix

extension ServerBootstrap {
    /// Returns a bootstrap with what all TCP listeners of a node have in common.
    package static func listener(on group: any EventLoopGroup) -> ServerBootstrap {
        ServerBootstrap(group: group)
            .serverChannelOption(.backlog, value: 1024)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptBackoffHandler.forListeners())
                }
            }
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
    }
}
