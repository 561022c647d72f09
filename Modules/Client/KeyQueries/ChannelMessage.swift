import Coordinator
import StateMachines

/// A message that a Redis client has published. No node stores it.
package struct ChannelMessage: Equatable, Sendable {
    /// Who gets a message.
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

    /// The client of the atomic port that has published a message.
    package struct Publisher: Equatable, Sendable {
        package let database: UInt8
        /// Whether it may reach the subscribers of other databases.
        package let sharesChannel: Bool

        package init(database: UInt8, sharesChannel: Bool) {
            (self.database, self.sharesChannel) = (database, sharesChannel)
        }
    }

    private static let audienceTag: ExtensionTag = ExtensionTag(rawValue: 1)
    private static let publisherTag: ExtensionTag = ExtensionTag(rawValue: 2)

    package private(set) var audience: Audience = .shared
    package let channel: ByteBuffer
    package let payload: ByteBuffer
    /// `nil` if the channel alone decides who may get the message.
    package private(set) var publisher: Publisher?

    package init(
        channel: ByteBuffer, payload: ByteBuffer, for audience: Audience = .shared, by publisher: Publisher? = nil
    ) {
        (self.channel, self.payload, self.audience, self.publisher) = (channel, payload, audience, publisher)
    }

    package var byteCount: Int { channel.readableBytes + payload.readableBytes }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.writePrefixed(channel)
        buffer.writePrefixed(payload)
        if audience != .shared { buffer.writeExtension(Self.audienceTag) { $0.writeInteger(audience.rawValue) } }
        guard let publisher else { return }
        buffer.writeExtension(Self.publisherTag) {
            $0.writeInteger(publisher.database)
            $0.writeFlag(publisher.sharesChannel)
        }
    }

    /// Decodes a message that fills the buffer; its parts are slices of it.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        channel = try buffer.decodePrefixed(limit: RequestLimits.keyBytes, "channel")
        payload = try buffer.decodePrefixed(limit: .max, "message")
        try buffer.decodeExtensions("message") { (tag, field) throws(DecodingFailure) in
            if tag == Self.publisherTag {
                publisher = try Publisher(
                    database: field.decodeInteger("database"), sharesChannel: field.decodeFlag("shares the channel"))
            }
            guard tag == Self.audienceTag else { return }
            guard let known = Audience(rawValue: try field.decodeInteger("audience")), known != .sentinel else {
                throw .invalid("audience")
            }
            audience = known
        }
    }
}
