import CommandSupport

/// Reads JSON of any size value by value, and counts its lines. Like ``JSONSlice``, it only finds where values end.
struct JSONStream {
    static let malformed: LineFlaw = LineFlaw("is not one complete JSON object.")

    private let source: () throws -> ArraySlice<UInt8>
    private var unread: ArraySlice<UInt8> = []
    /// The line of the next byte.
    private(set) var line: Int = 1

    /// `source` returns the next bytes, and none at the end.
    init(_ source: @escaping () throws -> ArraySlice<UInt8>) {
        self.source = source
    }

    /// Skips white space and byte order marks, of which concatenated files have several. Returns whether more follows.
    mutating func hasMore() throws -> Bool {
        while try skip("\u{EF}") {
            try expect("\u{BB}")
            try expect("\u{BF}")
        }
        return !unread.isEmpty
    }

    /// Reads a byte if it is the next after white space, and returns whether it was.
    mutating func skip(_ mark: Unicode.Scalar) throws -> Bool {
        guard try peek().map(Unicode.Scalar.init) == mark else { return false }
        unread.removeFirst()
        return true
    }

    mutating func expect(_ mark: Unicode.Scalar) throws {
        guard try skip(mark) else { throw Self.malformed }
    }

    /// Reads a value of at most `limit` bytes.
    mutating func value(limit: Int) throws -> JSONSlice {
        _ = try peek()
        var bytes: [UInt8] = []
        var nesting = Nesting()
        while try fill() {
            let end = try unread.withUnsafeBufferPointer { try nesting.end(in: $0) }
            bytes += unread.prefix(end ?? unread.count)
            unread.removeFirst(end ?? unread.count)
            guard bytes.count <= limit else { throw LineFlaw("is not complete, or too long for an item of 400 KB.") }
            guard end != nil else { continue }
            guard !bytes.isEmpty else { break }
            line += nesting.newlines
            return JSONSlice(bytes: bytes[...])
        }
        throw Self.malformed
    }

    /// Skips white space, and returns the next byte.
    private mutating func peek() throws -> UInt8? {
        while try fill(), let byte = unread.first {
            guard ExportLine.isSpace(byte) else { return byte }
            if unread.removeFirst() == UInt8(ascii: "\n") { line += 1 }
        }
        return nil
    }

    private mutating func fill() throws -> Bool {
        if unread.isEmpty { unread = try source() }
        return !unread.isEmpty
    }
}

/// The place within a value that arrives in pieces.
private struct Nesting {
    private var depth: Int = 0
    private var isInString: Bool = false
    private var isEscaped: Bool = false
    private(set) var newlines: Int = 0

    /// Follows the next piece. Returns the offset at which the value ends, if it does so in this piece.
    mutating func end(in piece: UnsafeBufferPointer<UInt8>) throws(LineFlaw) -> Int? {
        var offset = 0
        while offset < piece.count {
            let byte = piece[offset]
            let mark = Unicode.Scalar(byte)
            offset += 1
            if isInString {
                guard mark != "\n" else { throw JSONStream.malformed }
                isInString = isEscaped || mark != "\""
                isEscaped = !isEscaped && mark == "\\"
                if !isInString, depth == 0 { return offset }
                continue
            }
            if depth == 0, ExportLine.isSpace(byte) || mark == "," || mark == "]" || mark == "}" { return offset - 1 }
            switch mark {
            case "\"": isInString = true
            case "\n": newlines += 1
            case "{", "[": depth += 1
            case "}", "]":
                depth -= 1
                if depth == 0 { return offset }
            default: break
            }
        }
        return nil
    }
}
