/// How many packets a switch has handled, and how.
struct PacketCounts: Equatable, Sendable {
    /// Packets that were delivered, each copy counted.
    var delivered = 0
    /// Packets that were dropped because their protocol is blocked.
    var blocked = 0
    /// TCP segments that were answered with a reset.
    var reset = 0
    /// Packets that were lost by chance.
    var lost = 0
    /// Packets that were sent twice.
    var duplicated = 0
    /// Packets and copies that were held back.
    var delayed = 0
    /// Packets that were dropped because too many are held back, or because their receiver does not take them.
    var overflowed = 0
    /// Packets that are not IPv4, or whose destination does not exist.
    var undeliverable = 0
}
