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
        tokens =
            try json?.withUnsafeReadableBytes {
                var scanner = Scanner(bytes: $0, kind: kind)
                return try scanner.collection()
            } ?? []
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
        return Base64URL.decode(String(buffer: digits))
    }

    private static func unescaped(_ text: ByteBuffer) -> ByteBuffer? {
        text.withUnsafeReadableBytes { bytes in
            var (rest, result) = (bytes[...], [UInt8]())
            result.reserveCapacity(bytes.count)
            while let byte = rest.popFirst() {
                if byte != UInt8(ascii: "\\") {
                    result.append(byte)
                } else if let character = character(afterBackslash: &rest) {
                    UTF8.encode(character) { result.append($0) }
                } else {
                    return nil
                }
            }
            return ByteBuffer(bytes: result)
        }
    }

    private static func character(afterBackslash rest: inout Slice<UnsafeRawBufferPointer>) -> Unicode.Scalar? {
        func codeUnit() -> Int? {
            let digits = rest.prefix(4).compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
            rest = rest.dropFirst(4)
            return digits.count == 4 ? digits.reduce(0) { $0 << 4 | $1 } : nil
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

private struct Scanner {
    let bytes: UnsafeRawBufferPointer
    let kind: ValueKind
    var offset = 0

    mutating func collection() throws -> [Token] {
        let (open, close): (Unicode.Scalar, Unicode.Scalar) = kind.isObject ? ("{", "}") : ("[", "]")
        var tokens: [Token] = []
        tokens.reserveCapacity(min(bytes.count / 4, 64))
        try expect(open)
        if next() != close {
            repeat {
                tokens.append(try string())
                guard kind.isObject else { continue }
                try expect(":")
                tokens.append(try kind == .sortedSet && next() != "\"" ? number() : string())
            } while skip(",")
        }
        try expect(close)
        guard next() == nil else { throw CommandError.malformed(kind, at: offset) }
        return tokens
    }

    private var current: Unicode.Scalar? { offset < bytes.count ? Unicode.Scalar(bytes[offset]) : nil }

    /// Skips white space, and returns what follows it.
    private mutating func next() -> Unicode.Scalar? {
        while let mark = current, mark == " " || mark == "\n" || mark == "\r" || mark == "\t" { offset += 1 }
        return current
    }

    private mutating func skip(_ mark: Unicode.Scalar) -> Bool {
        guard next() == mark else { return false }
        offset += 1
        return true
    }

    private mutating func expect(_ mark: Unicode.Scalar) throws {
        guard skip(mark) else { throw CommandError.malformed(kind, at: min(offset, bytes.count)) }
    }

    private mutating func string() throws -> Token {
        try expect("\"")
        var (end, hasEscapes) = (offset, false)
        while end < bytes.count, bytes[end] != UInt8(ascii: "\"") {
            if bytes[end] == UInt8(ascii: "\\") { (end, hasEscapes) = (end + 1, true) }
            end += 1
        }
        let range = offset..<end
        offset = end
        try expect("\"")
        return Token(range: range, hasEscapes: hasEscapes)
    }

    /// Skips what may belong to a number. It is checked when it is read.
    private mutating func number() -> Token {
        let start = offset
        while let mark = current, ("+"..."9").contains(mark) && mark != "," || mark == "e" || mark == "E" {
            offset += 1
        }
        return Token(range: start..<offset)
    }
}

extension CommandError {
    fileprivate static func malformed(_ kind: ValueKind, at offset: Int) -> CommandError {
        CommandError(
            "the value has the media type of a \(kind.rawValue), but is not the JSON of one, at byte \(offset): "
                + "write it again, or delete the key")
    }
}
