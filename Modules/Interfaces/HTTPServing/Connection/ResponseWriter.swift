import ConnectionAdmission
import NIOCore
import StateMachines

/// Collects the bytes of a connection's responses, and writes them together.
///
/// It is a class because a channel may become writable during a flush, and the next response is appended then.
final class ResponseWriter {
    /// Bodies of at least this size are written without a copy.
    private static let copyFreeByteCount: Int = 16 << 10
    /// A buffer that has grown beyond this size is not reused for the next responses.
    private static let keptByteCount: Int = 8 << 10

    /// `nil` unless the connection is open.
    var context: ChannelHandlerContext?
    var isUnflushed: Bool = false
    private(set) var pending: ByteBuffer = ByteBuffer()
    private let client: ClientWatch
    private var reusesBuffer: Bool = true
    /// Whether the current response is framed by chunks.
    private var hasChunks: Bool = false
    /// The text of the `Date` field, which is computed once a second.
    private var date: (second: UInt64, text: String) = (.max, "")

    init(to client: ClientWatch) {
        self.client = client
    }

    func appendContinue() {
        pending.writeStaticString("HTTP/1.1 100 Continue\r\n\r\n")
        isUnflushed = true
    }

    func appendHead(of reply: inout HTTPReply, hasChunks: Bool, at wall: UInt64) {
        if wall / 1000 != date.second { date = (wall / 1000, Timestamp(milliseconds: wall).httpDate) }
        reply.fields[.date] = date.text
        reply.writeHead(into: &pending)
        self.hasChunks = hasChunks
    }

    /// Appends bytes of a body.
    func append(_ body: ByteBuffer) {
        guard body.readableBytes >= Self.copyFreeByteCount else {
            pending.writeImmutableBuffer(body)
            return
        }
        write(exchange(&pending, with: ByteBuffer()))
        write(body)
    }

    /// Appends bytes of a response whose length is not known.
    func appendChunk(_ bytes: ByteBuffer) {
        isUnflushed = true
        // An empty chunk would be the last one.
        guard bytes.readableBytes > 0 else { return }
        guard hasChunks else { return append(bytes) }
        pending.writeString(String(bytes.readableBytes, radix: 16))
        pending.writeStaticString("\r\n")
        append(bytes)
        pending.writeStaticString("\r\n")
    }

    /// Appends what tells the client that such a response is complete.
    func appendLastChunk() {
        if hasChunks { pending.writeStaticString("0\r\n\r\n") }
    }

    /// Writes everything that is pending, and completes `promise` when the system has taken it.
    func flush(promise: EventLoopPromise<Void>?) {
        isUnflushed = false
        var bytes: ByteBuffer = exchange(&pending, with: ByteBuffer())
        if bytes.readableBytes > 0 { write(bytes) }
        guard let context else {
            promise?.fail(ChannelError.ioOnClosedChannel)
            return
        }
        if promise != nil { context.write(NIOAny(ByteBuffer()), promise: promise) }
        context.flush()
        if reusesBuffer, pending.capacity == 0, bytes.capacity <= Self.keptByteCount {
            // Reuse the memory, if the channel has released it.
            bytes.clear()
            pending = bytes
        }
    }

    /// Frees the buffer whenever it is empty, for a connection that will be quiet for long.
    func stopReusingBuffer() {
        reusesBuffer = false
        if pending.readableBytes == 0 { pending = ByteBuffer() }
    }

    func reuseBuffer() {
        reusesBuffer = true
    }

    private func write(_ bytes: ByteBuffer) {
        client.stall.wrote(bytes.readableBytes)
        context?.write(NIOAny(bytes), promise: nil)
    }
}
