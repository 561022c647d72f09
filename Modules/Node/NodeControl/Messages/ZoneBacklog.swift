import Ring
import StateMachines

/// The writes that wait at a node for the members of another zone.
///
///     zone, with its length · writes varint · seconds varint · whether some predate the start 1
package struct ZoneBacklog: Hashable, Sendable {
    package var zone: String
    /// An upper bound of their number.
    package var writes: UInt64
    /// For how long the oldest has waited, rounded up.
    package var seconds: UInt64
    /// Whether some may be older than the node's start. It knows neither the age nor the number of those.
    package var predatesStart: Bool

    package init(zone: String, writes: UInt64, seconds: UInt64, predatesStart: Bool) {
        (self.zone, self.writes, self.seconds, self.predatesStart) = (zone, writes, seconds, predatesStart)
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writePrefixed(zone)
        buffer.writeVarint(writes)
        buffer.writeVarint(seconds)
        buffer.writeInteger(UInt8(predatesStart ? 1 : 0))
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        zone = try buffer.decodePrefixedString(limit: Member.nameByteLimit, "the zone of a backlog")
        writes = try buffer.decodeVarint("the writes of a backlog")
        seconds = try buffer.decodeVarint("the age of a backlog")
        predatesStart = try buffer.decodeFlag("whether a backlog predates the start")
    }
}
