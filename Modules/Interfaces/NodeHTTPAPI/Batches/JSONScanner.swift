import FoundationEssentials
import Glibc

/// Reads JSON (RFC 8259) token by token, so that its caller can stop at a limit. `JSONDecoder` parses a whole document
/// before it returns any of it.
///
/// It must not outlive its bytes.
struct JSONScanner {
    /// The bytes are not JSON from this offset on.
    struct Malformed: Error {
        var offset: Int
    }

    /// A string, an integer or a boolean, as text.
    struct Scalar {
        var text: String
        var isString: Bool
    }

    /// No longer number is an integer that anybody would write.
    private static let wordByteLimit = 64

    private let bytes: UnsafeRawBufferPointer
    private var offset: Int

    /// Creates a scanner for UTF-8, which may begin with a byte order mark.
    init(_ bytes: UnsafeRawBufferPointer) {
        self.bytes = bytes
        offset = bytes.starts(with: [0xef, 0xbb, 0xbf]) ? 3 : 0
    }

    /// Skips white space, and returns the next byte, if there is one.
    mutating func peek() -> UInt8? {
        while offset < bytes.count {
            let byte = bytes[offset]
            guard byte == 0x20 || byte == 0x0a || byte == 0x0d || byte == 0x09 else { return byte }
            offset += 1
        }
        return nil
    }

    /// Reads a punctuation mark if it is next, and returns whether it was.
    mutating func skip(_ mark: Unicode.Scalar) -> Bool {
        guard peek() == UInt8(ascii: mark) else { return false }
        offset += 1
        return true
    }

    /// Reads a punctuation mark.
    mutating func expect(_ mark: Unicode.Scalar) throws(Malformed) {
        guard skip(mark) else { throw Malformed(offset: offset) }
    }

    /// Checks that nothing but white space is left.
    mutating func expectEnd() throws(Malformed) {
        guard peek() == nil else { throw Malformed(offset: offset) }
    }

    /// Reads up to the next element of an array or an object, and returns `false` if `end` comes instead. A comma may
    /// follow the last element.
    mutating func hasElement(before end: Unicode.Scalar, isFirst: Bool) throws(Malformed) -> Bool {
        if skip(end) { return false }
        if isFirst { return true }
        try expect(",")
        return !skip(end)
    }

    /// Reads a string. Returns `nil` if it is not valid Unicode, or has an invalid escape or a raw control character.
    ///
    /// - Parameter isBase64: Whether the caller decodes the text as base64. That rejects control characters too, and is
    ///   much faster than a search for them.
    mutating func string(isBase64: Bool = false) throws(Malformed) -> String? {
        try expect("\"")
        let start = offset
        var end = start - 1
        repeat {
            guard let quote = find("\"", in: end + 1..<bytes.count) else { throw Malformed(offset: start - 1) }
            end = quote
        } while isEscaped(end)
        offset = end + 1
        guard find("\\", in: start..<end) == nil else { return decode(String.self, in: start - 1..<offset) }
        let content = UnsafeRawBufferPointer(rebasing: bytes[start..<end])
        guard isBase64 || content.allSatisfy({ $0 >= 0x20 }) else { return nil }
        return String(validating: content.assumingMemoryBound(to: UInt8.self), as: UTF8.self)
    }

    /// Reads a value that is neither an array nor an object. Returns `nil` for one that is not a ``Scalar``.
    mutating func scalar(isBase64: Bool = false) throws(Malformed) -> Scalar? {
        if peek() == UInt8(ascii: "\"") {
            return try string(isBase64: isBase64).map { Scalar(text: $0, isString: true) }
        }
        let start = offset
        while offset < bytes.count, offset - start < Self.wordByteLimit, Self.isInWord(bytes[offset]) {
            offset += 1
        }
        let word = String(decoding: UnsafeRawBufferPointer(rebasing: bytes[start..<offset]), as: UTF8.self)
        if word == "true" || word == "false" || Int(word).map({ String($0) }) == word {
            return Scalar(text: word, isString: false)
        }
        if word == "null" { return nil }
        guard Double(word) != nil else { throw Malformed(offset: start) }
        // Some programs write every number as 60.0 or 1e3.
        return decode(Int.self, in: start..<offset).map { Scalar(text: String($0), isString: false) }
    }

    private static func isInWord(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "0"..."9", "a"..."z", "E", "+", "-", ".": true
        default: false
        }
    }

    /// Returns whether an odd number of backslashes precedes a byte in a string.
    private func isEscaped(_ place: Int) -> Bool {
        var first = place
        while bytes[first - 1] == UInt8(ascii: "\\") { first -= 1 }
        return !(place - first).isMultiple(of: 2)
    }

    private func find(_ mark: Unicode.Scalar, in range: Range<Int>) -> Int? {
        guard let base = bytes.baseAddress, let found = memchr(base + range.lowerBound, Int32(mark.value), range.count)
        else { return nil }
        return UnsafeRawPointer(found) - base
    }

    /// Decodes one of the rare tokens that are not their own text.
    private func decode<Value: Decodable>(_ type: Value.Type, in range: Range<Int>) -> Value? {
        try? JSONDecoder().decode(type, from: Data(UnsafeRawBufferPointer(rebasing: bytes[range])))
    }
}
