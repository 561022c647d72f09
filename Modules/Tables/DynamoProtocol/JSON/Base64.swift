import StateMachines

/// Base64 with the standard alphabet and padding (RFC 4648, section 4).
enum Base64 {
    private static let alphabet: [UInt8] = Array(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)
    /// The value of each character, or -1.
    private static let digits: [Int] = (0...255).map { alphabet.firstIndex(of: $0) ?? -1 }
    private static let padding: UInt8 = UInt8(ascii: "=")

    static func append(_ bytes: UnsafeRawBufferPointer, to output: inout [UInt8]) {
        let (start, count, alphabet): (Int, Int, [UInt8]) = (output.count, bytes.count, alphabet)
        output += repeatElement(padding, count: (count + 2) / 3 * 4)
        output.withUnsafeMutableBufferPointer { text in
            var (from, to): (Int, Int) = (0, start)
            while from < count {
                var bits: Int = Int(bytes[from]) << 16
                if from + 1 < count { bits |= Int(bytes[from + 1]) << 8 }
                if from + 2 < count { bits |= Int(bytes[from + 2]) }
                (text[to], text[to + 1]) = (alphabet[bits >> 18], alphabet[(bits >> 12) & 63])
                if from + 1 < count { text[to + 2] = alphabet[(bits >> 6) & 63] }
                if from + 2 < count { text[to + 3] = alphabet[bits & 63] }
                (from, to) = (from + 3, to + 4)
            }
        }
    }

    static func decode(_ text: UnsafeRawBufferPointer) -> ByteBuffer? {
        guard text.count.isMultiple(of: 4) else { return nil }
        let end: Int = text.count - (text.last != padding ? 0 : text[text.count - 2] != padding ? 1 : 2)
        let digits: [Int] = digits
        var (result, all): (ByteBuffer, Int) = (ByteBuffer(capacity: text.count / 4 * 3), 0)
        result.writeWithUnsafeMutableBytes(minimumWritableBytes: text.count / 4 * 3) { bytes in
            var (from, to): (Int, Int) = (0, 0)
            while from < end {
                var bits: Int = digits[Int(text[from])] << 18 | digits[Int(text[from + 1])] << 12
                if from + 2 < end { bits |= digits[Int(text[from + 2])] << 6 }
                if from + 3 < end { bits |= digits[Int(text[from + 3])] }
                bytes[to] = UInt8(truncatingIfNeeded: bits >> 16)
                bytes[to + 1] = UInt8(truncatingIfNeeded: bits >> 8)
                bytes[to + 2] = UInt8(truncatingIfNeeded: bits)
                (from, to, all) = (from + 4, to + 3, all | bits)
            }
            return end * 3 / 4
        }
        return all < 0 ? nil : result
    }
}
