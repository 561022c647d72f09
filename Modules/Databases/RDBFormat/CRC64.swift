import StateMachines

/// The checksum of files and payloads: the reflected CRC with Jones's polynomial, beginning with 0.
enum CRC64 {
    private static let table: [UInt64] = (0..<256).map { (byte: UInt64) in
        (0..<8).reduce(byte) { sum, _ in sum >> 1 ^ (sum & 1 == 0 ? 0 : 0x95AC_9329_AC4B_C9B5) }
    }

    static func of(_ buffer: ByteBuffer, after earlier: UInt64 = 0) -> UInt64 {
        buffer.withUnsafeReadableBytes { [table] bytes in
            var (sum, index): (UInt64, Int) = (earlier, 0)
            while index < bytes.count {
                sum = table[Int(sum & 0xFF) ^ Int(bytes[index])] ^ sum >> 8
                index += 1
            }
            return sum
        }
    }
}
