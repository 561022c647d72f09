import NIOCore
import StateMachines

/// The channel handler of an ``RPCConnection``. It passes on received bytes, and pauses reading under back-pressure.
final class ConnectionHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let connection: RPCConnection
    /// Whether the channel asked to read while reading was paused.
    private var readWaits = false
    private var wasActive = false
    /// The events that wait for a later turn of the event loop.
    private var postponedCount: Int = 0

    /// If a write fails, the channel reads what has arrived and closes, all within the flush. The delegate may be
    /// flushing a list of connections then, so it gets these events later.
    private var mustPostpone: Bool { connection.isFlushing || postponedCount > 0 }

    init(_ connection: RPCConnection) {
        self.connection = connection
    }

    func handlerAdded(context: ChannelHandlerContext) {
        if context.channel.isActive {
            activate(context)
        }
    }

    func channelActive(context: ChannelHandlerContext) {
        activate(context)
        context.fireChannelActive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes: ByteBuffer = unwrapInboundIn(data)
        if mustPostpone { postpone { $0.received(bytes) } } else { connection.received(bytes) }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        if mustPostpone { postpone { $0.readComplete() } } else { connection.readComplete() }
        context.fireChannelReadComplete()
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        connection.channelWritabilityChanged(to: context.channel.isWritable)
        if readWaits, !connection.readsPaused {
            readWaits = false
            context.read()
        }
        context.fireChannelWritabilityChanged()
    }

    func read(context: ChannelHandlerContext) {
        if connection.readsPaused {
            readWaits = true
        } else {
            context.read()
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is ChannelShouldQuiesceEvent, connection.isInbound {
            connection.quiesce()
        }
        context.fireUserInboundEventTriggered(event)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        afterPostponed { $0.abort(ConnectionCloseReason(of: error)) }
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        afterPostponed { $0.channelClosed(.closedByRemote) }
        context.fireChannelInactive()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        afterPostponed { $0.channelClosed(.closedByRemote) }
    }

    private func afterPostponed(_ event: @escaping (RPCConnection) -> Void) {
        if postponedCount > 0 { postpone(event) } else { event(connection) }
    }

    private func postpone(_ event: @escaping (RPCConnection) -> Void) {
        postponedCount += 1
        connection.eventLoop.assumeIsolated().execute {
            self.postponedCount -= 1
            event(self.connection)
        }
    }

    /// Activates the connection once: a handler that is added to an active channel may get `channelActive` as well.
    private func activate(_ context: ChannelHandlerContext) {
        guard !wasActive else { return }
        wasActive = true
        connection.channelActive(context)
    }
}
