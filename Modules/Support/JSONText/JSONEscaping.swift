/// How control characters are written in a string. Each format keeps the spelling with which it was released.
@usableFromInline
package enum JSONEscaping: Sendable {
    /// All as numbers: `\u000a`.
    case numbers
    /// `\n`, `\r` and `\t`, and the others as numbers.
    case letters
    /// `\n` and `\t`, and the others as numbers, including DEL, because logs are read in terminals.
    case log

    /// Returns what follows the backslash if a byte has an escape of two bytes.
    @inlinable package func shortEscape(of byte: UInt8) -> UInt8? {
        switch byte {
        case UInt8(ascii: "\""), UInt8(ascii: "\\"): byte
        case UInt8(ascii: "\n") where self != .numbers: UInt8(ascii: "n")
        case UInt8(ascii: "\t") where self != .numbers: UInt8(ascii: "t")
        case UInt8(ascii: "\r") where self == .letters: UInt8(ascii: "r")
        default: nil
        }
    }

    /// Passes the content of the string for a text to `put`, byte by byte.
    @inlinable package func escape(_ text: some Sequence<UInt8>, to put: (UInt8) -> Void) {
        for byte in text {
            if let letter = shortEscape(of: byte) {
                put(UInt8(ascii: "\\"))
                put(letter)
            } else if byte < 0x20 || byte == 0x7f && self == .log {
                for mark in "\\u00\(byte >> 4)\(String(byte & 0xf, radix: 16))".utf8 { put(mark) }
            } else {
                put(byte)
            }
        }
    }

    /// Returns the bytes for which the content of a string stands, in any spelling; `nil` if an escape is invalid.
    package static func unescape(_ content: UnsafeRawBufferPointer) -> [UInt8]? {
        var (rest, result): (Slice<UnsafeRawBufferPointer>, [UInt8]) = (content[...], [])
        result.reserveCapacity(content.count)
        while let byte = rest.popFirst() {
            if byte != UInt8(ascii: "\\") {
                result.append(byte)
            } else if let character = character(afterBackslash: &rest) {
                UTF8.encode(character) { result.append($0) }
            } else {
                return nil
            }
        }
        return result
    }

    private static func character(afterBackslash rest: inout Slice<UnsafeRawBufferPointer>) -> Unicode.Scalar? {
        func codeUnit() -> Int? {
            var unit: Int = 0
            for _ in 0..<4 {
                switch rest.popFirst() {
                case let digit? where 0x30...0x39 ~= digit: unit = unit << 4 | Int(digit - 0x30)
                case let letter? where 0x61...0x66 ~= letter | 0x20: unit = unit << 4 | Int((letter | 0x20) - 0x57)
                default: return nil
                }
            }
            return unit
        }
        guard let letter = rest.popFirst().map(Unicode.Scalar.init) else { return nil }
        switch letter {
        case "\"", "\\", "/": return letter
        case "n": return "\n"
        case "r": return "\r"
        case "t": return "\t"
        case "b": return "\u{8}"
        case "f": return "\u{c}"
        case "u":
            guard let first = codeUnit() else { return nil }
            guard first & 0xfc00 == 0xd800, rest.starts(with: "\\u".utf8) else { return Unicode.Scalar(first) }
            rest = rest.dropFirst(2)
            guard let second = codeUnit(), second & 0xfc00 == 0xdc00 else { return nil }
            return Unicode.Scalar(0x10000 + ((first & 0x3ff) << 10 | second & 0x3ff))
        default: return nil
        }
    }
}
