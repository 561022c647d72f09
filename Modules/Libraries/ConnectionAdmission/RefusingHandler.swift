import NIOCore

/// Answers a connection for which there is no room, whatever it requests, and closes it.
package final class RefusingHandler: ChannelInboundHandler {
    package typealias InboundIn = ByteBuffer
    package typealias OutboundOut = ByteBuffer

    private let answer: ByteBuffer
    private let linger: Duration

    /// Creates a handler that waits up to `linger` for the client to close first. Closing a connection with unread
    /// input resets it, and the client may then lose the answer.
    package init(answer: ByteBuffer, linger: Duration = .zero) {
        self.answer = answer
        self.linger = linger
    }

    package func channelActive(context: ChannelHandlerContext) {
        context.writeAndFlush(wrapOutboundOut(answer), promise: nil)
        guard linger > .zero else { return context.close(promise: nil) }
        context.close(mode: .output, promise: nil)
        let channel = context.channel
        context.eventLoop.scheduleTask(in: TimeAmount(linger)) { channel.close(promise: nil) }
    }

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {}

    package func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case ChannelEvent.inputClosed = event {
            context.close(promise: nil)
        }
    }
}
