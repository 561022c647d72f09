#if TLS
import NIOCore

/// Stands between the protocol and TLS, and has a large flush encrypted in pieces.
///
/// NIOSSL encrypts all writes of a flush into one buffer, which keeps its capacity until the connection ends. An idle
/// connection would thus hold the size of its largest response, outside every budget.
final class PlaintextPieces: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// The most ciphertext of one piece. Buffers grow in powers of two.
    static let pieceBytes: Int = 32 << 10
    /// The most that encryption adds to one write of a piece: two records, of up to 29 bytes each with TLS 1.2.
    private static let overheadBytes: Int = 64

    private var writes: MarkedCircularBuffer<(bytes: ByteBuffer, promise: EventLoopPromise<Void>?)> =
        MarkedCircularBuffer(initialCapacity: 4)
    /// The bytes of ciphertext that the current piece still takes. A server's first one also has its session tickets.
    private var room: Int = PlaintextPieces.pieceBytes / 2
    private var isFlushing: Bool = false
    private var hasWritabilityChanged: Bool = false

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        writes.append((unwrapOutboundIn(data), promise))
    }

    func flush(context: ChannelHandlerContext) {
        writes.mark()
        // The promise of an earlier write may flush. The loop below then goes on to the new mark.
        guard !isFlushing else { return }
        isFlushing = true
        repeat { passFlushedWrites(to: context) } while writes.hasMark
        isFlushing = false
        if exchange(&hasWritabilityChanged, with: false) { context.fireChannelWritabilityChanged() }
    }

    /// Waits for the end of a flush, because the protocol then asks how many bytes the channel holds.
    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if isFlushing { hasWritabilityChanged = true } else { context.fireChannelWritabilityChanged() }
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        if mode == .output { writes.mark() }
        if writes.hasMark { passFlushedWrites(to: context) }
        context.close(mode: mode, promise: promise)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        while let write = writes.popFirst() { write.promise?.fail(ChannelError.ioOnClosedChannel) }
    }

    /// Passes on the writes up to the mark. Its state is complete before each call, which may lead back here.
    private func passFlushedWrites(to context: ChannelHandlerContext) {
        while writes.hasMark {
            guard room > Self.overheadBytes else {
                endPiece(in: context)
                continue
            }
            let count: Int = room - Self.overheadBytes
            if writes[writes.startIndex].bytes.readableBytes > count,
                let part = writes[writes.startIndex].bytes.readSlice(length: count)
            {
                room = 0
                context.write(wrapOutboundOut(part), promise: nil)
            } else {
                let (bytes, promise) = writes.removeFirst()
                room = count - bytes.readableBytes
                context.write(wrapOutboundOut(bytes), promise: promise)
            }
        }
        endPiece(in: context)
    }

    private func endPiece(in context: ChannelHandlerContext) {
        room = Self.pieceBytes
        context.flush()
    }
}
#endif
