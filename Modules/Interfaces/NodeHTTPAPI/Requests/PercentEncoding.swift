import StateMachines

/// Percent-encoding of arbitrary bytes (RFC 3986, section 2.1).
///
/// Works on the target as it stood in the request line: decoded text would lose the difference between `/` and `%2F`,
/// and bytes that are not UTF-8.
enum PercentEncoding {
    /// Returns the decoded bytes. Returns `nil` if a `%` is not followed by two hexadecimal digits, or if a character
    /// must be encoded in a target (spaces, control characters, `#`, anything beyond ASCII).
    static func decode(_ text: Substring) -> ByteBuffer? {
        var (text, bytes, isValid): (Substring, ByteBuffer, Bool) = (text, ByteBuffer(), false)
        text.withUTF8 { characters in
            bytes.writeFields(byteLimit: characters.count) { isValid = decode(characters, into: &$0) }
        }
        return isValid ? bytes : nil
    }

    private static func decode(_ characters: some Sequence<UInt8>, into writer: inout FieldWriter) -> Bool {
        var rest = characters.makeIterator()
        while let character = rest.next() {
            switch character {
            case UInt8(ascii: "%"):
                guard let high = rest.next().flatMap(digit), let low = rest.next().flatMap(digit) else { return false }
                writer.writeInteger(high << 4 | low)
            case UInt8(ascii: "#"), ...UInt8(ascii: " "), 0x7f...:
                // A byte beyond ASCII may be the replacement for invalid UTF-8, and would then name another key.
                return false
            default:
                writer.writeInteger(character)
            }
        }
        return true
    }

    /// Returns the decoded text, or `nil` if `text` is malformed or its bytes are not UTF-8.
    static func decodeText(_ text: Substring) -> String? {
        decode(text).flatMap { String(validating: $0.readableBytesView, as: UTF8.self) }
    }

    private static func digit(_ character: UInt8) -> UInt8? {
        switch character {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): character - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): character - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): character - UInt8(ascii: "A") + 10
        default: nil
        }
    }
}
