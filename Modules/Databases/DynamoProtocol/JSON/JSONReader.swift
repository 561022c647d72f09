import JSONText
import StateMachines
import TableItems

/// Reads JSON as slices of its buffer.
struct JSONReader {
    /// Each level of an item takes two of JSON.
    private static let depthLimit: Int = 2 * Value.depthLimit + 10

    private let buffer: ByteBuffer
    private var scanner: JSONScanner

    /// Reads a value that fills a buffer.
    static func read<Result>(_ buffer: ByteBuffer, _ body: (inout JSONReader) throws(TableError) -> Result)
        throws(TableError) -> Result
    {
        try buffer.withUnsafeReadableBytes { bytes throws(TableError) in
            var reader: JSONReader = JSONReader(buffer: buffer, scanner: JSONScanner(bytes))
            let result: Result = try body(&reader)
            guard reader.scanner.peek() == nil else { throw reader.lack(of: "the end") }
            return result
        }
    }

    private func lack(of expected: String) -> TableError {
        let rest: String = String(decoding: scanner.bytes.dropFirst(scanner.offset).prefix(30), as: UTF8.self)
        return TableError(.serialization, "Expected \(expected) in the JSON at \(rest.isEmpty ? "its end" : rest)")
    }

    private func slice(_ range: Range<Int>) -> ByteBuffer {
        buffer.getSlice(at: buffer.readerIndex + range.lowerBound, length: range.count) ?? ByteBuffer()
    }

    /// Reads the opening bracket of an object or a list, and returns whether it has an element.
    mutating func begin(_ bracket: Unicode.Scalar) throws(TableError) -> Bool {
        guard scanner.skip(bracket) else { throw lack(of: bracket == "{" ? "an object" : "a list") }
        return !scanner.skip(bracket == "{" ? "}" : "]")
    }

    /// Reads a comma or the closing bracket, and returns whether an element follows.
    mutating func continues(until bracket: Unicode.Scalar) throws(TableError) -> Bool {
        if scanner.skip(",") { return true }
        guard scanner.skip(bracket) else { throw lack(of: "a comma or \(bracket)") }
        return false
    }

    mutating func name() throws(TableError) -> ByteBuffer {
        let name: ByteBuffer = try string()
        guard scanner.skip(":") else { throw lack(of: "a colon") }
        return name
    }

    /// Reads a string, as valid UTF-8.
    mutating func string() throws(TableError) -> ByteBuffer {
        guard scanner.skip("\""), let (range, hasEscapes) = scanner.restOfString() else { throw lack(of: "a string") }
        let content: UnsafeRawBufferPointer = UnsafeRawBufferPointer(rebasing: scanner.bytes[range])
        let classes: ByteClasses = ByteClasses(content)
        if !classes.hasControls, classes.isASCII || String(validating: content, as: UTF8.self) != nil {
            guard hasEscapes else { return slice(range) }
            if let bytes = JSONEscaping.unescape(content) { return ByteBuffer(bytes: bytes) }
        }
        throw TableError(.serialization, "A string in the JSON has a control character, a bad escape or invalid UTF-8")
    }

    /// Reads a flag. Like DynamoDB, it accepts one in quotes, which some clients send.
    mutating func flag() throws(TableError) -> Bool {
        if skip("true") || skip(#""true""#) { return true }
        guard skip("false") || skip(#""false""#) else { throw lack(of: "true or false") }
        return false
    }

    /// Reads a literal if it is next.
    mutating func skip(_ word: StaticString) -> Bool {
        guard scanner.peek() == word.utf8Start.pointee,
            word.withUTF8Buffer({ scanner.bytes[scanner.offset...].starts(with: $0) })
        else { return false }
        scanner.offset += word.utf8CodeUnitCount
        return true
    }

    /// Reads any value, and returns its JSON. The contents of strings and numbers are checked by those who use them.
    mutating func anyValue() throws(TableError) -> ByteBuffer {
        _ = scanner.peek()
        let start: Int = scanner.offset
        try skipValue(depth: 0)
        return slice(start..<scanner.offset)
    }

    private mutating func skipValue(depth: Int) throws(TableError) {
        guard depth < Self.depthLimit else { throw Value.tooDeep }
        let first: Unicode.Scalar = Unicode.Scalar(scanner.peek() ?? 0)
        switch first {
        case "{", "[":
            guard try begin(first) else { return }
            repeat {
                guard first == "[" || skipString() && scanner.skip(":") else { throw lack(of: "a name and a colon") }
                try skipValue(depth: depth + 1)
            } while try continues(until: first == "{" ? "}" : "]")
        case "-", "0"..."9": _ = scanner.word { "0"..."9" ~= $0 || "+-.eE".unicodeScalars.contains($0) }
        case "\"": guard skipString() else { throw lack(of: "the end of a string") }
        default: guard skip("true") || skip("false") || skip("null") else { throw lack(of: "a value") }
        }
    }

    private mutating func skipString() -> Bool { scanner.skip("\"") && scanner.restOfString() != nil }
}
