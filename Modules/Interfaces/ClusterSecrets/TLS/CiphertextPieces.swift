#if TLS
import NIOCore

/// Stands between the socket and TLS, so that a connection holds little more memory than it has bytes to pass on.
final class CiphertextPieces: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// The most input that is decrypted at once. With the rest of a record before it, and the room for a record that
    /// NIOSSL keeps after it, that takes a buffer of 64 KiB.
    static let pieceBytes: Int = 32 << 10

    /// What is left of the reads. If a write fails while one is passed on, the channel reads again at once.
    private var input: CircularBuffer<ByteBuffer> = CircularBuffer(initialCapacity: 2)
    /// The bytes of input that the current piece still takes.
    private var room: Int = CiphertextPieces.pieceBytes

    /// Ends a read after each piece. NIOSSL decrypts a whole read into one buffer, which keeps its capacity.
    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        input.append(unwrapInboundIn(data))
        while var bytes = input.popFirst() {
            if let part = bytes.readSlice(length: room) {
                // NIOSSL takes an empty buffer for the end of the stream.
                if bytes.readableBytes > 0 { input.prepend(bytes) }
                context.fireChannelRead(wrapInboundOut(part))
                channelReadComplete(context: context)
                if !context.channel.isActive { input.removeAll() }
            } else {
                room -= bytes.readableBytes
                context.fireChannelRead(wrapInboundOut(bytes))
            }
        }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        room = Self.pieceBytes
        context.fireChannelReadComplete()
    }

    /// Copies a small write that has to wait. It would keep NIOSSL's whole buffer, while budgets count only its bytes.
    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let bytes: ByteBuffer = unwrapOutboundIn(data)
        guard bytes.readableBytes < bytes.storageCapacity / 2,
            let waiting = try? context.channel.syncOptions?.getOption(.bufferedWritableBytes), waiting > 0
        else { return context.write(data, promise: promise) }
        context.write(wrapOutboundOut(ByteBuffer(bytes: bytes.readableBytesView)), promise: promise)
    }
}
#endif
