import ArgumentParser
import FoundationEssentials
import StateMachines

/// How a key is written on the command line, where arguments are text, although a key can have any bytes.
package enum KeyEncoding: String, CaseIterable, ExpressibleByArgument {
    /// The bytes of the text in UTF-8.
    case text
    /// Percent-encoded as in a URL: `%` and two hexadecimal digits for a byte.
    case percent
    /// Base64, with or without padding, in the standard or the URL alphabet.
    case base64

    /// Returns the key that is written in this way.
    package func decode(_ key: String) throws(CommandFailure) -> Key {
        switch self {
        case .text:
            return Key(bytes: ByteBuffer(string: key))
        case .percent:
            guard let bytes = Self.percentDecoded(key) else {
                throw CommandFailure(
                    .usage, "“\(key)” is not percent-encoded: two hexadecimal digits must follow each %.")
            }
            return Key(bytes: bytes)
        case .base64:
            var text = key.replacing("-", with: "+").replacing("_", with: "/")
            if text.utf8.count % 4 > 1, !text.hasSuffix("=") {
                text += String(repeating: "=", count: 4 - text.utf8.count % 4)
            }
            guard let data = Data(base64Encoded: text) else {
                throw CommandFailure(.usage, "“\(key)” is not Base64.")
            }
            return Key(bytes: ByteBuffer(bytes: data))
        }
    }

    /// Returns the prefix that is written in this way, and warns if it looks like a pattern.
    package func decode(prefix: String, on console: Console) throws(CommandFailure) -> Key {
        if prefix.contains("*") {
            console.remark("toystore: a prefix is not a pattern, so its * stands for an asterisk in the keys.\n")
        }
        return try decode(prefix)
    }

    private static func percentDecoded(_ text: String) -> ByteBuffer? {
        var bytes = ByteBuffer()
        var rest = Array(text.utf8)[...]
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "%") else {
                bytes.writeInteger(byte)
                continue
            }
            guard let high = rest.popFirst().flatMap(nibble), let low = rest.popFirst().flatMap(nibble) else {
                return nil
            }
            bytes.writeInteger(high << 4 | low)
        }
        return bytes
    }

    private static func nibble(_ digit: UInt8) -> UInt8? {
        switch digit {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): digit - UInt8(ascii: "0")
        case UInt8(ascii: "a")...UInt8(ascii: "f"): digit - UInt8(ascii: "a") + 10
        case UInt8(ascii: "A")...UInt8(ascii: "F"): digit - UInt8(ascii: "A") + 10
        default: nil
        }
    }
}
