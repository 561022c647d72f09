import RPCFraming
import StateMachines

/// Bytes that are queued for writing. Small frames share one growing buffer; large payloads are queued
/// uncopied between such buffers.
struct OutboundBytes {
    /// The complete buffers, in order. They come before ``tail``.
    private var pieces: [ByteBuffer] = []
    /// The buffer that frames are appended to.
    private var tail = ByteBuffer()
    /// The number of bytes in ``pieces``.
    private var pieceByteCount = 0
    /// The size of the one queued frame with a large object, or 0.
    private(set) var largeByteCount: Int = 0

    /// The largest buffer that is kept for the next batch.
    private static let keptCapacity = 256 << 10

    /// The number of queued bytes.
    var byteCount: Int { pieceByteCount + tail.readableBytes }

    var isEmpty: Bool { byteCount == 0 }

    /// Adds a frame. A payload of at least `copyFreeSize` bytes is not copied.
    mutating func append(_ header: FrameHeader, payload: ByteBuffer, copyFreeSize: Int) {
        tail.writeFrameHeader(header, payloadByteCount: payload.readableBytes)
        if payload.readableBytes < copyFreeSize {
            tail.writeImmutableBuffer(payload)
        } else {
            pieces.append(tail)
            pieces.append(payload)
            pieceByteCount += tail.readableBytes + payload.readableBytes
            tail = ByteBuffer()
        }
    }

    /// Adds a frame whose payload `body` writes in place. If the frame is longer than `limit`, or is the second large
    /// one, removes it and returns why.
    mutating func append(_ header: FrameHeader, lengthLimit limit: Int, _ body: (inout ByteBuffer) -> Void)
        -> SendOutcome?
    {
        let start = tail.writerIndex
        let byteCount = tail.writeFrame(header, body)
        guard byteCount - FrameHeader.lengthByteCount <= limit else {
            tail.moveWriterIndex(to: start)
            return .tooLarge(limit: limit)
        }
        // Groups and restores have their own allowance in the queue.
        guard byteCount > ObjectSize.large, header.kind != .group, !header.kind.carriesRestores else { return nil }
        guard largeByteCount == 0 else {
            tail.moveWriterIndex(to: start)
            return .busy
        }
        // Otherwise the next frames could make the buffer grow, and copy this one.
        pieces.append(exchange(&tail, with: ByteBuffer()))
        pieceByteCount += pieces[pieces.count - 1].readableBytes
        largeByteCount = byteCount
        return nil
    }

    /// Passes all buffers to `write` in order and becomes empty. Returns the last one for ``reuse(_:)``.
    @discardableResult
    mutating func drain(_ write: (ByteBuffer) -> Void) -> ByteBuffer {
        for piece in pieces {
            write(piece)
        }
        pieces.removeAll(keepingCapacity: true)
        (pieceByteCount, largeByteCount) = (0, 0)
        if tail.readableBytes > 0 {
            write(tail)
        }
        return exchange(&tail, with: ByteBuffer())
    }

    /// Takes a buffer for the next batch. Call it after the flush: its memory is reused if the channel has released it.
    mutating func reuse(_ buffer: consuming ByteBuffer) {
        guard tail.capacity == 0, buffer.capacity <= Self.keptCapacity else { return }
        buffer.clear()
        tail = buffer
    }
}
