import StateMachines

/// Splits a statement into tokens, and names their places in errors.
struct StatementScanner {
    enum Kind {
        case word, quotedName, string, number, mark, end
    }

    struct Token {
        let kind: Kind
        /// Without its quotes.
        let bytes: ByteBuffer
        /// A word in capitals, or a mark. It is empty for the other kinds, so that they never match a keyword.
        let symbol: String
        let range: Range<Int>
    }

    private static let pairs: [String] = ["<<", ">>", "<=", ">=", "<>", "!="]

    private let text: [UInt8]
    private var offset: Int = 0
    private var tokens: [Token] = []
    private var place: Int = 0

    init(_ statement: ByteBuffer) throws(TableError) {
        text = Array(statement.readableBytesView)
        while tokens.last?.kind != .end {
            try passSpace()
            tokens.append(try scanToken())
        }
    }

    var next: Token { tokens[place] }
    var parameterCount: Int { tokens.count { $0.symbol == "?" } }
    /// The name of the function that is called next, in small letters.
    var function: String? { next.kind == .word && tokens[place + 1].symbol == "(" ? next.symbol.lowercased() : nil }

    @discardableResult mutating func advance() -> ByteBuffer {
        defer { place = min(place + 1, tokens.count - 1) }
        return next.bytes
    }

    /// Reads a mark or a keyword, if it is next.
    mutating func skip(_ symbol: String) -> Bool {
        guard next.symbol == symbol else { return false }
        advance()
        return true
    }

    mutating func expect(_ symbol: String) throws(TableError) {
        guard skip(symbol) else { throw expected(symbol) }
    }

    /// Reads one of some symbols, and returns what it stands for.
    mutating func choice<Meaning>(_ choices: KeyValuePairs<String, Meaning>) throws(TableError) -> Meaning {
        for (symbol, meaning) in choices where skip(symbol) { return meaning }
        throw expected("one of " + choices.map(\.key).joined(separator: ", "))
    }

    func expected(_ wanted: String) -> TableError {
        let found = next.kind == .end ? "the end" : String(decoding: text[next.range], as: UTF8.self).prefix(40)
        return flaw("Expected \(wanted), but found \(found)")
    }

    /// Returns a syntax error at an offset, or else at the next token.
    func flaw(_ message: String, at start: Int? = nil) -> TableError {
        let before = text[..<(start ?? next.range.lowerBound)]
        let lines = before.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        let column = 1 + lines[lines.count - 1].count { !UTF8.isContinuation($0) }
        return .validation(
            "Statement wasn't well formed, can't be processed: \(message) at line \(lines.count), column \(column)")
    }

    private mutating func passSpace() throws(TableError) {
        while true {
            pass { $0 == UInt8(ascii: " ") || 9...13 ~= $0 }
            let start = offset
            if pass("--") {
                pass { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") }
                continue
            }
            guard pass("/*") else { return }
            while !pass("*/") {
                guard offset < text.count else { throw flaw("A comment is not closed. It begins", at: start) }
                offset += 1
            }
        }
    }

    private mutating func scanToken() throws(TableError) -> Token {
        let start = offset
        guard start < text.count else {
            return Token(kind: .end, bytes: ByteBuffer(), symbol: "", range: start..<start)
        }
        if pass("'") { return try scanQuoted(.string, until: "'") }
        if pass("\"") { return try scanQuoted(.quotedName, until: "\"") }
        var kind = Kind.mark
        let digit = text[start] == UInt8(ascii: ".") ? start + 1 : start
        if digit < text.count, Self.isDigit(text[digit]) {
            kind = .number
            pass { Self.isDigit($0) || $0 == UInt8(ascii: ".") }
            if pass("e") || pass("E") { _ = pass("+") || pass("-") }
            pass(while: ExpressionReader.isInWord)
        } else if ExpressionReader.isInWord(text[start]) {
            kind = .word
            pass(while: ExpressionReader.isInWord)
        } else if !Self.pairs.contains(where: { pass($0) }) {
            offset += 1
            pass(while: UTF8.isContinuation)
        }
        let bytes = ByteBuffer(bytes: text[start..<offset])
        let symbol = kind == .number ? "" : String(buffer: bytes)
        return Token(
            kind: kind, bytes: bytes, symbol: kind == .word ? symbol.uppercased() : symbol, range: start..<offset)
    }

    /// Reads what follows an opening quote. Two quotes stand for one.
    private mutating func scanQuoted(_ kind: Kind, until quote: String) throws(TableError) -> Token {
        let start = offset - 1
        var content: [UInt8] = []
        while !pass(quote) || text[offset...].starts(with: quote.utf8) {
            guard offset < text.count else { throw flaw("A quote is not closed. It begins", at: start) }
            content.append(text[offset])
            offset += 1
        }
        return Token(kind: kind, bytes: ByteBuffer(bytes: content), symbol: "", range: start..<offset)
    }

    private mutating func pass(_ characters: String) -> Bool {
        guard text[offset...].starts(with: characters.utf8) else { return false }
        offset += characters.utf8.count
        return true
    }

    private mutating func pass(while holds: (UInt8) -> Bool) { offset = text[offset...].prefix(while: holds).endIndex }

    private static func isDigit(_ byte: UInt8) -> Bool { byte &- UInt8(ascii: "0") < 10 }
}
