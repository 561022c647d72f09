/// The packet with which a host refuses a TCP segment (RFC 9293, section 3.10.7.1).
struct ConnectionReset {
    /// The whole IPv4 packet, with its checksums.
    let packet: InlineArray<40, UInt8>

    private static let (fin, syn, rst, ack): (UInt8, UInt8, UInt8, UInt8) = (1, 2, 4, 16)

    /// Creates the answer to a packet, as if its receiver had sent it. Returns `nil` if the packet has no complete TCP
    /// header, or is a reset itself.
    init?(answering packet: RawSpan, _ header: PacketHeader) {
        let segment = header.length
        let segmentLength = header.packetLength - segment
        guard header.transport == .tcp, header.isFirstFragment, segmentLength >= 20 else { return nil }
        let dataOffset = Int((packet.integer(at: segment + 12) as UInt8) >> 4) * 4
        let flags: UInt8 = packet.integer(at: segment + 13)
        guard dataOffset >= 20, dataOffset <= segmentLength, flags & Self.rst == 0 else { return nil }

        var answer = InlineArray<40, UInt8>(repeating: 0)
        answer[0] = 0x45
        answer.store(40 as UInt16, at: 2)
        answer[8] = 64
        answer[9] = 6
        answer.store(header.destination.number, at: 12)
        answer.store(header.source.number, at: 16)
        answer.store(~Self.sum(answer, 0..<20, from: 0), at: 10)

        answer.store(packet.integer(at: segment + 2) as UInt16, at: 20)
        answer.store(packet.integer(at: segment) as UInt16, at: 22)
        if flags & Self.ack != 0 {
            // Exactly the number that the sender expects next; it would ignore any other.
            answer.store(packet.integer(at: segment + 8) as UInt32, at: 24)
            answer[33] = Self.rst
        } else {
            // Both flags take a sequence number.
            let length = segmentLength - dataOffset + (flags & Self.syn != 0 ? 1 : 0) + (flags & Self.fin != 0 ? 1 : 0)
            answer.store(packet.integer(at: segment + 4) as UInt32 &+ UInt32(length), at: 28)
            answer[33] = Self.rst | Self.ack
        }
        answer[32] = 0x50
        // The checksum includes the addresses, the protocol and the length of the segment.
        answer.store(~Self.sum(answer, 12..<40, from: 6 + 20), at: 36)
        self.packet = answer
    }

    /// Returns the one's complement sum of 16-bit words (RFC 1071).
    private static func sum(_ bytes: borrowing InlineArray<40, UInt8>, _ range: Range<Int>, from start: UInt32)
        -> UInt16
    {
        var sum = start
        for index in stride(from: range.lowerBound, to: range.upperBound, by: 2) {
            sum += UInt32(bytes[index]) << 8 | UInt32(bytes[index + 1])
        }
        while sum > 0xffff {
            sum = sum & 0xffff + sum >> 16
        }
        return UInt16(sum)
    }
}

extension InlineArray where Element == UInt8 {
    /// Writes an integer in network byte order.
    fileprivate mutating func store(_ number: some FixedWidthInteger, at offset: Int) {
        for index in 0..<number.bitWidth / 8 {
            self[offset + index] = UInt8(truncatingIfNeeded: number >> (number.bitWidth - 8 - index * 8))
        }
    }
}
