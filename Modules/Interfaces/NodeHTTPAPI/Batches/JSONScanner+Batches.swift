import FoundationEssentials
import JSONText

// What a batch accepts as an element, a string and a number.
extension JSONScanner {
    /// A string, an integer or a boolean, as text.
    struct Scalar {
        var text: String
        var isString: Bool
    }

    /// No longer number is an integer that anybody would write.
    private static let wordByteLimit = 64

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
        let quote: Int = offset - 1
        guard let (range, hasEscapes) = restOfString() else { throw Malformed(offset: quote) }
        let content: UnsafeRawBufferPointer = UnsafeRawBufferPointer(rebasing: bytes[range])
        guard isBase64 && !hasEscapes || content.allSatisfy({ $0 >= 0x20 }) else { return nil }
        if hasEscapes { return JSONEscaping.unescape(content).flatMap { String(validating: $0, as: UTF8.self) } }
        return String(validating: content.assumingMemoryBound(to: UInt8.self), as: UTF8.self)
    }

    /// Reads a value that is neither an array nor an object. Returns `nil` for one that is not a ``Scalar``.
    mutating func scalar(isBase64: Bool = false) throws(Malformed) -> Scalar? {
        if peek() == UInt8(ascii: "\"") {
            return try string(isBase64: isBase64).map { Scalar(text: $0, isString: true) }
        }
        let range: Range<Int> = self.word(limit: Self.wordByteLimit, of: Self.isInWord)
        let word: String = String(decoding: UnsafeRawBufferPointer(rebasing: bytes[range]), as: UTF8.self)
        if word == "true" || word == "false" || Int(word).map({ String($0) }) == word {
            return Scalar(text: word, isString: false)
        }
        if word == "null" { return nil }
        guard Double(word) != nil else { throw Malformed(offset: range.lowerBound) }
        // Some programs write every number as 60.0 or 1e3.
        let number: Int? = try? JSONDecoder().decode(Int.self, from: Data(word.utf8))
        return number.map { Scalar(text: String($0), isString: false) }
    }

    private static func isInWord(_ mark: Unicode.Scalar) -> Bool {
        switch mark {
        case "0"..."9", "a"..."z", "E", "+", "-", ".": true
        default: false
        }
    }
}
