import FoundationEssentials
import StateMachines

/// A key, with its forms for people and for programs.
package struct Key {
    package let bytes: ByteBuffer

    package init(bytes: ByteBuffer) {
        self.bytes = bytes
    }

    /// The key as text; `nil` if it is not valid UTF-8.
    package var text: String? { String(validating: bytes.readableBytesView, as: UTF8.self) }

    /// The key in Base64 if it is not text, as `keyBase64` in the batches of the HTTP API.
    package var base64: String? { text == nil ? Data(bytes.readableBytesView).base64EncodedString() : nil }

    /// The key as text; `nil` if it is not UTF-8, or has control characters, which could break a line or a terminal.
    package var printableText: String? {
        guard let text, !text.unicodeScalars.contains(where: { $0.properties.generalCategory == .control })
        else { return nil }
        return text
    }

    /// The key as text; `nil` unless a person can tell all of its characters, and their order, from what is shown.
    package var legibleText: String? {
        guard let text = printableText, !text.unicodeScalars.contains(where: \.isInvisible),
            text.utf8.first != UInt8(ascii: " "), text.utf8.last != UInt8(ascii: " ")
        else { return nil }
        return text
    }

    /// The key in quotes; percent-encoded unless it is legible, because any client may have chosen it.
    package var quoted: String { "“\(legibleText ?? percentEncoded)”" }

    /// The key with `%` and two hexadecimal digits for each byte that is not a graphic character of ASCII.
    package var percentEncoded: String {
        let graphic = UInt8(ascii: "!")...UInt8(ascii: "~")
        return bytes.readableBytesView.map { byte in
            if graphic.contains(byte), byte != UInt8(ascii: "%") { return String(UnicodeScalar(byte)) }
            return (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
        }.joined()
    }
}

extension Unicode.Scalar {
    /// Whether it shows as nothing or as a plain space, or changes the order of the text around it.
    package var isInvisible: Bool {
        switch properties.generalCategory {
        case .format, .lineSeparator, .paragraphSeparator: true
        case .spaceSeparator: self != " "
        default: properties.isDefaultIgnorableCodePoint
        }
    }
}
