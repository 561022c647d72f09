import StateMachines

/// Reads what all kinds of expression consist of: words, marks, paths and operands.
struct ExpressionReader {
    private static let byteLimit: Int = 4096
    static let operatorLimit: Int = 300
    private static let keywords: Set<String> = ["AND", "OR", "NOT", "BETWEEN", "IN", "SET", "ADD", "DELETE"]

    private let text: [UInt8]
    private let substitutions: Substitutions
    private var tokens: [(text: String, range: Range<Int>)] = []
    private var place: Int = 0
    private var operatorCount: Int = 0

    /// Reads a whole expression, and names its parameter in errors.
    static func read<Tree>(
        _ text: ByteBuffer, as parameter: String, _ substitutions: Substitutions,
        _ grammar: (inout ExpressionReader) throws(TableError) -> Tree
    ) throws(TableError) -> Tree {
        do {
            var reader: ExpressionReader = try ExpressionReader(text, substitutions)
            let tree: Tree = try grammar(&reader)
            try reader.expect("")
            return tree
        } catch {
            throw .validation("Invalid \(parameter): \(error.message)")
        }
    }

    private init(_ bytes: ByteBuffer, _ substitutions: Substitutions) throws(TableError) {
        guard bytes.readableBytes > 0 else { throw .validation("The expression can not be empty;") }
        guard bytes.readableBytes <= Self.byteLimit else {
            throw .validation(
                "Expression size has exceeded the maximum allowed size; expression size: \(bytes.readableBytes)")
        }
        (text, self.substitutions) = (Array(bytes.readableBytesView), substitutions)
        var end: Int = 0
        while end < text.count {
            let start: Int = end
            end += 1
            let second: Unicode.Scalar? = end < text.count ? Unicode.Scalar(text[end]) : nil
            switch Unicode.Scalar(text[start]) {
            case " ", "\t", "\r", "\n": continue
            case "<" where second == ">" || second == "=", ">" where second == "=": end += 1
            case "#", ":", "a"..."z", "A"..."Z", "0"..."9": end = text[end...].prefix(while: Self.isInWord).endIndex
            default: end = text[end...].prefix(while: UTF8.isContinuation).endIndex
            }
            tokens.append((String(decoding: text[start..<end], as: UTF8.self), start..<end))
        }
    }

    static func isInWord(_ byte: UInt8) -> Bool { isLetter(byte) || byte &- 0x30 < 10 || byte == 0x5f }
    private static func isLetter(_ byte: UInt8) -> Bool { (byte | 0x20) &- 0x61 < 26 }

    /// The next token, which is empty at the end.
    var next: String { token(after: 0) }

    func token(after count: Int) -> String { place + count < tokens.count ? tokens[place + count].text : "" }

    /// The name of the function that is called next.
    var function: String? { token(after: 1) == "(" && isAtName ? next : nil }

    private var isAtName: Bool { Self.isLetter(next.utf8.first ?? 0) && !Self.keywords.contains(next.uppercased()) }

    var syntaxError: TableError {
        let start: Int = place > 0 ? tokens[place - 1].range.lowerBound : 0
        let end: Int = place + 1 < tokens.count ? tokens[place + 1].range.upperBound : text.count
        let near: String = String(decoding: text[start..<end], as: UTF8.self)
        return .validation("Syntax error; token: \"\(next.isEmpty ? "<EOF>" : next)\", near: \"\(near)\"")
    }

    /// Reads a mark, or a keyword in any case, if it is next.
    mutating func skip(_ token: String) -> Bool {
        guard next.utf8.elementsEqual(token.utf8, by: { (Self.isLetter($0) ? $0 & ~0x20 : $0) == $1 }) else {
            return false
        }
        place += 1
        return true
    }

    mutating func expect(_ token: String) throws(TableError) {
        guard skip(token) else { throw syntaxError }
    }

    mutating func countOperator() throws(TableError) {
        operatorCount += 1
        guard operatorCount > Self.operatorLimit else { return }
        throw .validation("The expression contains too many operators; operator count: \(operatorCount)")
    }

    mutating func path() throws(TableError) -> Path {
        var path: Path = try Path(name())
        while true {
            if skip(".") {
                path.rest.append(.name(try name()))
            } else if skip("[") {
                guard !next.isEmpty, next.utf8.allSatisfy({ $0 &- 0x30 < 10 }) else { throw syntaxError }
                guard let index = UInt32(next) else {
                    throw .validation("List index is not within the allowable range; index: [\(next)]")
                }
                place += 1
                path.rest.append(.index(Int(index)))
                try expect("]")
            } else {
                guard path.rest.count >= Value.depthLimit else { return path }
                throw .validation(
                    "The document path has too many nesting levels; nesting levels: \(path.rest.count + 1)")
            }
        }
    }

    private mutating func name() throws(TableError) -> ByteBuffer {
        let word: String = next
        let isReference: Bool = word.utf8.first == UInt8(ascii: "#") && word != "#"
        guard isReference || isAtName else { throw syntaxError }
        place += 1
        if isReference { return try substitutions.name(for: word) }
        guard !reservedWords.contains(word.uppercased()) else {
            throw .validation("Attribute name is a reserved keyword; reserved keyword: \(word)")
        }
        return ByteBuffer(string: word)
    }

    /// Reads a reference to a value, if one is next.
    mutating func value() throws(TableError) -> Value? {
        guard next.utf8.first == UInt8(ascii: ":"), next != ":" else { return nil }
        defer { place += 1 }
        return try substitutions.value(for: next)
    }

    mutating func operand(inUpdate: Bool, depth: Int = 1) throws(TableError) -> Operand {
        // One level is left for a sum around it.
        guard depth < Operand.depthLimit else { throw .validation("The expression has too many nesting levels") }
        if skip("(") {
            let inner: Operand = try operand(inUpdate: inUpdate, depth: depth + 1)
            try expect(")")
            return inner
        }
        if let value = try value() { return .value(value) }
        guard let name = function else { return .path(try path()) }
        let known: Operand.Function? = Operand.Function(rawValue: name)
        guard known != nil || Comparison.Operator(rawValue: name) != nil else {
            throw .validation("Invalid function name; function: \(name)")
        }
        guard let known, (known != .size) == inUpdate else { throw .misuse(of: name) }
        return try Operand(calling: known, arguments(inUpdate: inUpdate, depth: depth + 1))
    }

    /// Reads a word, and the list of operands in parentheses after it.
    mutating func arguments(inUpdate: Bool, depth: Int = 1) throws(TableError) -> [Operand] {
        place += 1
        try countOperator()
        try expect("(")
        var operands: [Operand] = []
        repeat { operands.append(try operand(inUpdate: inUpdate, depth: depth)) } while skip(",")
        try expect(")")
        return operands
    }
}
