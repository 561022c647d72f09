import ConnectionAdmission
import NIOCore

/// The encoded replies of one connection, until its socket has taken them.
// A class, because a write to the channel can call back into the connection.
final class ReplyOutput {
    /// The largest buffer that a connection keeps while it has no replies, in bytes.
    static let keptBytes: Int = 2 << 10
    /// The size from which a buffer counts as a whole until the socket has taken its last byte.
    private static let largeBytes: Int = 64 << 10
    private static let empty: ByteBuffer = ByteBuffer()

    /// The replies of this turn.
    var buffer: ByteBuffer = ByteBuffer()
    var stall: StallWatch = StallWatch()
    /// The memory of the large buffers that the channel has not finished writing, in bytes.
    private(set) var writingBytes: Int = 0

    /// The size of the large replies that the socket has not taken, in bytes.
    var unsentBytes: Int { writingBytes + (buffer.readableBytes > Self.largeBytes ? buffer.readableBytes : 0) }

    /// Sends the buffer. If it is large, the connection gets a turn once the socket has taken it.
    func flush(to context: ChannelHandlerContext, of connection: RedisConnection) {
        guard buffer.readableBytes > 0 else { return }
        var sent = takeBuffer()
        guard sent.readableBytes <= Self.largeBytes else {
            let byteCount = sent.capacity
            writingBytes += byteCount
            return context.writeAndFlush(NIOAny(sent)).assumeIsolatedUnsafeUnchecked().whenComplete { _ in
                self.writingBytes -= byteCount
                connection.advanceSoon()
            }
        }
        context.writeAndFlush(NIOAny(sent), promise: nil)
        // The socket has normally taken all of it, so that its memory can be used again.
        if sent.capacity <= Self.keptBytes {
            sent.clear()
            buffer = sent
        }
    }

    /// Sends the buffer, and closes the channel. If it `lingers`, the input stays open for another second.
    func flushAndClose(_ context: ChannelHandlerContext, lingers: Bool) {
        let channel = context.channel
        context.writeAndFlush(NIOAny(takeBuffer())).whenComplete { _ in
            guard lingers else { return channel.close(promise: nil) }
            channel.close(mode: .output, promise: nil)
            channel.eventLoop.scheduleTask(in: .seconds(1)) { channel.close(promise: nil) }
        }
    }

    private func takeBuffer() -> ByteBuffer {
        stall.wrote(buffer.readableBytes)
        return exchange(&buffer, with: Self.empty)
    }
}
