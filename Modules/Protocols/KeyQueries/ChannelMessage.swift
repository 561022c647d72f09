import Coordinator
import StateMachines
import WireFormat

/// A message that a Redis client has published. No node stores it.
package struct ChannelMessage: Equatable, Sendable {
    /// Who gets a message. Any other than `shared` needs the capability for groups.
    package enum Audience: UInt8, Sendable {
        /// The subscribers at the Redis port that shares its keys with the other interfaces.
        case shared = 0
        /// The subscribers at the atomic Redis port.
        case atomic = 1
        /// The atomic Redis ports themselves.
        case atomicPorts = 2
        /// The subscribers at the Sentinel port. Such a message stays at its node.
        case sentinel = 3
    }

    private static let audienceTag: ExtensionTag = ExtensionTag(rawValue: 1)

    package private(set) var audience: Audience = .shared
    package let channel: ByteBuffer
    package let payload: ByteBuffer

    package init(channel: ByteBuffer, payload: ByteBuffer, for audience: Audience = .shared) {
        (self.channel, self.payload, self.audience) = (channel, payload, audience)
    }

    package var byteCount: Int { channel.readableBytes + payload.readableBytes }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.writePrefixed(channel)
        buffer.writePrefixed(payload)
        if audience != .shared { buffer.writeExtension(Self.audienceTag) { $0.writeInteger(audience.rawValue) } }
    }

    /// Decodes a message that fills the buffer; its parts are slices of it.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        channel = try buffer.decodePrefixed(limit: RequestLimits.keyBytes, "channel")
        payload = try buffer.decodePrefixed(limit: .max, "message")
        try buffer.decodeExtensions("message") { (tag, field) throws(DecodingFailure) in
            guard tag == Self.audienceTag else { return }
            guard let known = Audience(rawValue: try field.decodeInteger("audience")), known != .sentinel else {
                throw .invalid("audience")
            }
            audience = known
        }
    }
}
