import JSONText
import StateMachines

/// Reads the stored form of a collection, or the same in any other spelling of JSON: anybody can write such a value.
///
/// It finds all strings and numbers at once, and decodes one when it is asked for. In an object, names and values
/// alternate.
struct CollectionReader {
    let kind: ValueKind
    private let json: ByteBuffer
    private let tokens: [Token]

    /// Checks the structure of a value. Without one, the collection is empty.
    init(_ json: ByteBuffer?, of kind: ValueKind) throws {
        self.kind = kind
        self.json = json ?? ByteBuffer()
        do {
            tokens = try json?.withUnsafeReadableBytes { try Self.tokens(in: $0, of: kind) } ?? []
        } catch let error as JSONScanner.Malformed {
            throw CommandError.malformed(kind, at: error.offset)
        }
    }

    /// The number of strings and numbers.
    var count: Int { tokens.count }

    func string(at index: Int) throws -> ByteBuffer {
        let token = tokens[index]
        let text = json.getSlice(at: json.readerIndex + token.range.lowerBound, length: token.range.count)
        guard let bytes = (token.hasEscapes ? text.flatMap(Self.unescaped) : text).flatMap(Self.bytes) else {
            throw CommandError.malformed(kind, at: token.range.lowerBound)
        }
        return bytes
    }

    func score(at index: Int) throws -> Double {
        let text = try string(at: index)
        // Swift would stop at a null byte.
        guard let score = text.decimal.map(Double.init) ?? Double(String(buffer: text)), !score.isNaN,
            !text.withUnsafeReadableBytes({ $0.contains(0) })
        else {
            throw CommandError.malformed(kind, at: tokens[index].range.lowerBound)
        }
        return score
    }

    /// Returns the bytes for which a text stands.
    private static func bytes(of text: ByteBuffer) -> ByteBuffer? {
        let prefix = CollectionWriter.binaryPrefix
        guard text.withUnsafeReadableBytes({ $0.starts(with: prefix) }) else { return text }
        var digits = text
        digits.moveReaderIndex(forwardBy: prefix.count)
        return Base64.url.decode(digits)
    }

    private static func unescaped(_ text: ByteBuffer) -> ByteBuffer? {
        text.withUnsafeReadableBytes(JSONEscaping.unescape).map { ByteBuffer(bytes: $0) }
    }

    private static func tokens(in bytes: UnsafeRawBufferPointer, of kind: ValueKind) throws -> [Token] {
        let (open, close): (Unicode.Scalar, Unicode.Scalar) = kind.isObject ? ("{", "}") : ("[", "]")
        var (scanner, tokens): (JSONScanner, [Token]) = (JSONScanner(bytes), [])
        tokens.reserveCapacity(min(bytes.count / 4, 64))
        try scanner.expect(open)
        if scanner.peek() != UInt8(ascii: close) {
            repeat {
                tokens.append(try scanner.string())
                guard kind.isObject else { continue }
                try scanner.expect(":")
                let isNumber: Bool = kind == .sortedSet && scanner.peek() != UInt8(ascii: "\"")
                tokens.append(try isNumber ? scanner.number() : scanner.string())
            } while scanner.skip(",")
        }
        try scanner.expect(close)
        try scanner.expectEnd()
        return tokens
    }
}

/// The place of a number, or of a string without its quotes.
private struct Token {
    // A value has a token for as few as 3 bytes, so its size matters.
    private let bounds: (start: Int32, end: Int32)
    let hasEscapes: Bool

    init(range: Range<Int>, hasEscapes: Bool = false) {
        (bounds, self.hasEscapes) = ((Int32(range.lowerBound), Int32(range.upperBound)), hasEscapes)
    }

    var range: Range<Int> { Int(bounds.start)..<Int(bounds.end) }
}

extension JSONScanner {
    fileprivate mutating func string() throws(Malformed) -> Token {
        try expect("\"")
        guard let (range, hasEscapes) = restOfString() else { throw Malformed(offset: bytes.count) }
        return Token(range: range, hasEscapes: hasEscapes)
    }

    /// Skips what may belong to a number. It is checked when it is read.
    fileprivate mutating func number() -> Token {
        Token(range: word { ("+"..."9").contains($0) && $0 != "," || $0 == "e" || $0 == "E" })
    }
}

extension CommandError {
    fileprivate static func malformed(_ kind: ValueKind, at offset: Int) -> CommandError {
        CommandError(
            "the value has the media type of a \(kind.rawValue), but is not the JSON of one, at byte \(offset): "
                + "write it again, or delete the key")
    }
}
