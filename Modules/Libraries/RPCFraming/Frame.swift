import StateMachines

/// A message on a connection: a header, and a payload that is a slice of the receive buffer.
///
/// | bytes | field |
/// |---|---|
/// | 4 | length of everything that follows, big-endian: 10 + payload |
/// | 1 | kind |
/// | 1 | flags |
/// | 8 | request id, big-endian |
/// | … | payload |
@frozen
public struct Frame: Hashable, Sendable {
    /// Kind, flags and request id.
    public var header: FrameHeader
    /// The bytes of the message. A slice keeps the whole receive buffer in memory, so copy what you keep.
    public var payload: ByteBuffer

    /// Creates a frame.
    @inlinable
    public init(header: FrameHeader, payload: ByteBuffer) {
        self.header = header
        self.payload = payload
    }

    /// The kind of the frame.
    @inlinable
    public var kind: FrameKind { header.kind }
    /// Whether the frame is a request, a reply or a failure.
    @inlinable
    public var flags: FrameFlags { header.flags }
    /// The number that matches a reply with its request.
    @inlinable
    public var requestID: UInt64 { header.requestID }

    /// Writes the frame with its length.
    @inlinable
    public func encode(into buffer: inout ByteBuffer) {
        buffer.writeFrameHeader(header, payloadByteCount: payload.readableBytes)
        buffer.writeImmutableBuffer(payload)
    }
}

extension ByteBuffer {
    /// Writes the length and header for a payload of `payloadByteCount` bytes, which the caller writes next.
    ///
    /// A payload is shorter than 4 GiB, the capacity of a buffer; the limit of a connection is far lower.
    @inlinable
    package mutating func writeFrameHeader(_ header: FrameHeader, payloadByteCount: Int) {
        writeFields(byteLimit: FrameHeader.overhead) { writer in
            writer.writeInteger(UInt32(FrameHeader.byteCount + payloadByteCount))
            writer.writeInteger(header.kind.rawValue)
            writer.writeInteger(header.flags.rawValue)
            writer.writeInteger(header.requestID)
        }
    }

    /// Writes a frame whose payload `body` writes in place, without a second buffer, and returns the size of the
    /// frame in bytes.
    ///
    /// `body` may only append.
    @inlinable
    @discardableResult
    package mutating func writeFrame(_ header: FrameHeader, _ body: (inout ByteBuffer) -> Void) -> Int {
        let start = writerIndex
        writeFrameHeader(header, payloadByteCount: 0)
        body(&self)
        let byteCount = writerIndex - start
        setInteger(UInt32(byteCount - FrameHeader.lengthByteCount), at: start)
        return byteCount
    }
}
