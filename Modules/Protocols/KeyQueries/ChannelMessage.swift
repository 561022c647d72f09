import Coordinator
import StateMachines
import WireFormat

/// A message that a Redis client has published. No node stores it.
package struct ChannelMessage: Equatable, Sendable {
    package let channel: ByteBuffer
    package let payload: ByteBuffer

    package init(channel: ByteBuffer, payload: ByteBuffer) {
        (self.channel, self.payload) = (channel, payload)
    }

    package var byteCount: Int { channel.readableBytes + payload.readableBytes }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.writePrefixed(channel)
        buffer.writePrefixed(payload)
    }

    /// Decodes a message that fills the buffer; its parts are slices of it.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        channel = try buffer.decodePrefixed(limit: RequestLimits.keyBytes, "channel")
        payload = try buffer.decodePrefixed(limit: .max, "message")
        try buffer.decodeExtensions("message")
    }
}
