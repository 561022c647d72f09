/// What a switch has to know about an IPv4 packet (RFC 791, section 3.1).
struct PacketHeader: Equatable, Sendable {
    /// The protocol of the packet's content.
    enum Transport: Equatable, Sendable {
        case tcp, udp, other
    }

    let source: IPv4Address
    let destination: IPv4Address
    let transport: Transport
    /// The length of the header, in bytes.
    let length: Int
    /// The length of the packet with its header, in bytes.
    let packetLength: Int
    /// Whether the content begins with the header of its protocol. Later fragments of a packet have none.
    let isFirstFragment: Bool

    /// Reads the header of a packet. Returns `nil` if the packet is truncated or is not IPv4.
    init?(_ packet: RawSpan) {
        guard packet.byteCount >= 20 else { return nil }
        let start: UInt8 = packet.integer(at: 0)
        length = Int(start & 0xf) * 4
        packetLength = Int(packet.integer(at: 2) as UInt16)
        guard start >> 4 == 4, length >= 20, length <= packetLength, packetLength <= packet.byteCount else {
            return nil
        }
        isFirstFragment = (packet.integer(at: 6) as UInt16) & 0x1fff == 0
        transport =
            switch packet.integer(at: 9) as UInt8 {
            case 6: .tcp
            case 17: .udp
            default: .other
            }
        source = IPv4Address(number: packet.integer(at: 12))
        destination = IPv4Address(number: packet.integer(at: 16))
    }
}

extension RawSpan {
    /// Returns the integer at an offset, in network byte order.
    func integer<Number: FixedWidthInteger & BitwiseCopyable>(at offset: Int) -> Number {
        Number(bigEndian: unsafeLoadUnaligned(fromByteOffset: offset, as: Number.self))
    }
}
