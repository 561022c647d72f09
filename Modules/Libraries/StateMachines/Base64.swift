/// Base64 (RFC 4648) for the pure modules, which cannot import Foundation.
package struct Base64: Sendable {
    /// The standard alphabet, with padding (section 4). Decoding ignores the bits after the last byte.
    package static let standard: Base64 = Base64(lastDigits: "+/", isPadded: true, ignoresSpareBits: true)
    /// The alphabet for URLs and file names, without padding (section 5). Every sequence of bytes has exactly one text,
    /// so texts can be compared directly.
    package static let url: Base64 = Base64(lastDigits: "-_", isPadded: false, ignoresSpareBits: false)

    private static let padding: UInt8 = UInt8(ascii: "=")

    private let alphabet: [UInt8]
    /// The value of each character, or -1.
    private let digits: [Int]
    private let isPadded: Bool
    private let ignoresSpareBits: Bool

    private init(lastDigits: String, isPadded: Bool, ignoresSpareBits: Bool) {
        let alphabet: [UInt8] = Array(
            "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789\(lastDigits)".utf8)
        self.alphabet = alphabet
        digits = (0...255).map { alphabet.firstIndex(of: $0) ?? -1 }
        self.isPadded = isPadded
        self.ignoresSpareBits = ignoresSpareBits
    }

    /// Returns the text for some bytes.
    package func encode(_ bytes: ByteBuffer) -> String {
        let count: Int = textLength(of: bytes)
        return String(unsafeUninitializedCapacity: count) { text in
            text.initialize(repeating: Self.padding)
            write(bytes, to: text, at: 0)
            return count
        }
    }

    /// Appends the text for some bytes.
    package func append(_ bytes: ByteBuffer, to output: inout [UInt8]) {
        let start: Int = output.count
        output += repeatElement(Self.padding, count: textLength(of: bytes))
        output.withUnsafeMutableBufferPointer { write(bytes, to: $0, at: start) }
    }

    /// Returns the bytes of a text, or `nil` if it has a character outside of the alphabet, an impossible length, wrong
    /// padding, or bits after the last byte that are not ignored.
    package func decode(_ text: String) -> ByteBuffer? {
        var text: String = text
        return text.withUTF8 { read(UnsafeRawBufferPointer($0)) }
    }

    /// Returns the bytes of a text in UTF-8, or `nil` if it is not valid.
    package func decode(_ text: ByteBuffer) -> ByteBuffer? { text.withUnsafeReadableBytes(read) }

    private func textLength(of bytes: ByteBuffer) -> Int {
        isPadded ? (bytes.readableBytes + 2) / 3 * 4 : (bytes.readableBytes * 4 + 2) / 3
    }

    /// Writes the digits, but not the padding.
    private func write(_ bytes: ByteBuffer, to text: UnsafeMutableBufferPointer<UInt8>, at start: Int) {
        bytes.withUnsafeReadableBytes { bytes in
            var (from, to): (Int, Int) = (0, start)
            while from < bytes.count {
                var bits: Int = Int(bytes[from]) << 16
                if from + 1 < bytes.count { bits |= Int(bytes[from + 1]) << 8 }
                if from + 2 < bytes.count { bits |= Int(bytes[from + 2]) }
                (text[to], text[to + 1]) = (alphabet[bits >> 18], alphabet[(bits >> 12) & 63])
                if from + 1 < bytes.count { text[to + 2] = alphabet[(bits >> 6) & 63] }
                if from + 2 < bytes.count { text[to + 3] = alphabet[bits & 63] }
                (from, to) = (from + 3, to + 4)
            }
        }
    }

    private func read(_ text: UnsafeRawBufferPointer) -> ByteBuffer? {
        guard isPadded ? text.count % 4 == 0 : text.count % 4 != 1 else { return nil }
        var end: Int = text.count
        if isPadded, text.last == Self.padding { end -= text[end - 2] == Self.padding ? 2 : 1 }
        // The last group has three bytes too, of which those after the last real one hold the spare bits.
        let (count, room): (Int, Int) = (end * 3 / 4, (end + 3) / 4 * 3)
        var (result, isValid): (ByteBuffer, Bool) = (ByteBuffer(capacity: room), false)
        result.writeWithUnsafeMutableBytes(minimumWritableBytes: room) { bytes in
            var (from, to, all): (Int, Int, Int) = (0, 0, 0)
            while from < end {
                var bits: Int = digits[Int(text[from])] << 18 | digits[Int(text[from + 1])] << 12
                if from + 2 < end { bits |= digits[Int(text[from + 2])] << 6 }
                if from + 3 < end { bits |= digits[Int(text[from + 3])] }
                bytes[to] = UInt8(truncatingIfNeeded: bits >> 16)
                bytes[to + 1] = UInt8(truncatingIfNeeded: bits >> 8)
                bytes[to + 2] = UInt8(truncatingIfNeeded: bits)
                (from, to, all) = (from + 4, to + 3, all | bits)
            }
            isValid = all >= 0 && (ignoresSpareBits || count == room || bytes[count] == 0)
            return count
        }
        return isValid ? result : nil
    }
}
