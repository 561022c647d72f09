import ArgumentParser
import FoundationEssentials
import StateMachines

/// How a key is written on the command line, where arguments are text, although a key can have any bytes.
enum KeyEncoding: String, CaseIterable, ExpressibleByArgument {
    /// The bytes of the text in UTF-8.
    case text
    /// Percent-encoded as in a URL: `%` and two hexadecimal digits for a byte.
    case percent
    /// Base64, with or without padding, in the standard or the URL alphabet.
    case base64
}

/// The key that a command works on.
struct KeyOptions: ParsableArguments {
    @Argument(help: "The key, 1 to 4096 bytes.") var key: String

    @Option(
        name: .customLong("key-encoding"),
        help: ArgumentHelp(
            "How the key is written: as plain text, percent-encoded as in a URL, or in Base64. (default: text)",
            valueName: "encoding"))
    var encoding: KeyEncoding?

    /// Returns the decoded key.
    func decoded() throws(CommandFailure) -> Key {
        try (encoding ?? .text).decode(key)
    }
}

extension KeyEncoding {
    /// Returns the key that is written in this way.
    func decode(_ key: String) throws(CommandFailure) -> Key {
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
    func decode(prefix: String, on console: Console) throws(CommandFailure) -> Key {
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

/// A key, with its forms for people and for programs.
struct Key {
    let bytes: ByteBuffer

    /// The key as text; `nil` if it is not valid UTF-8.
    var text: String? { String(validating: bytes.readableBytesView, as: UTF8.self) }

    /// The key in Base64 if it is not text, as `keyBase64` in the batches of the HTTP API.
    var base64: String? { text == nil ? Data(bytes.readableBytesView).base64EncodedString() : nil }

    /// The key as text; `nil` if it is not UTF-8, or has control characters, which could break a line or a terminal.
    var printableText: String? {
        guard let text, !text.unicodeScalars.contains(where: { $0.properties.generalCategory == .control })
        else { return nil }
        return text
    }

    /// The key as text; `nil` unless a person can tell all of its characters, and their order, from what is shown.
    var legibleText: String? {
        guard let text = printableText, !text.unicodeScalars.contains(where: \.isInvisible),
            text.utf8.first != UInt8(ascii: " "), text.utf8.last != UInt8(ascii: " ")
        else { return nil }
        return text
    }

    /// The key in quotes; percent-encoded unless it is legible, because any client may have chosen it.
    var quoted: String { "“\(legibleText ?? percentEncoded)”" }

    /// The key with `%` and two hexadecimal digits for each byte that is not a graphic character of ASCII.
    var percentEncoded: String {
        let graphic = UInt8(ascii: "!")...UInt8(ascii: "~")
        return bytes.readableBytesView.map { byte in
            if graphic.contains(byte), byte != UInt8(ascii: "%") { return String(UnicodeScalar(byte)) }
            return (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
        }.joined()
    }
}

extension Unicode.Scalar {
    /// Whether it shows as nothing or as a plain space, or changes the order of the text around it.
    var isInvisible: Bool {
        switch properties.generalCategory {
        case .format, .lineSeparator, .paragraphSeparator: true
        case .spaceSeparator: self != " "
        default: properties.isDefaultIgnorableCodePoint
        }
    }
}
