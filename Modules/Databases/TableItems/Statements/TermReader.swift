import StateMachines

/// Reads the names, paths, values and operands of a statement. A parameter can only take the place of a value.
struct TermReader {
    /// The words that are names only in double quotes.
    private static let keywords: Set<String> = [
        "SELECT", "FROM", "WHERE", "SET", "REMOVE", "RETURNING", "AND", "OR", "NOT", "BETWEEN", "IN", "IS", "TRUE",
        "FALSE", "NULL", "MISSING",
    ]

    var tokens: StatementScanner
    private var parameters: ArraySlice<Value>

    init(_ text: ByteBuffer, _ parameters: [Value]) throws(TableError) {
        (tokens, self.parameters) = (try StatementScanner(text), parameters[...])
        guard tokens.parameterCount == parameters.count else {
            throw .validation("Number of parameters in request and statement don't match.")
        }
    }

    private var isAtName: Bool {
        tokens.next.kind == .quotedName || tokens.next.kind == .word && !Self.keywords.contains(tokens.next.symbol)
    }

    mutating func name() throws(TableError) -> ByteBuffer {
        guard isAtName, tokens.next.bytes.readableBytes > 0 else { throw tokens.expected("a name") }
        return tokens.advance()
    }

    mutating func path() throws(TableError) -> Path {
        var path = try Path(name())
        while path.rest.count < Value.depthLimit {
            if tokens.skip(".") {
                path.rest.append(.name(try name()))
                continue
            }
            guard tokens.skip("[") else { return path }
            if tokens.next.kind == .string, tokens.next.bytes.readableBytes > 0 {
                path.rest.append(.name(tokens.next.bytes))
            } else if tokens.next.kind == .number, let index = UInt32(String(buffer: tokens.next.bytes)) {
                path.rest.append(.index(Int(index)))
            } else {
                throw tokens.expected("an index of a list")
            }
            tokens.advance()
            try tokens.expect("]")
        }
        throw tokens.flaw("The document path has too many nesting levels")
    }

    /// Reads a value. The depth of an attribute's value is 1, and that of an item 0.
    mutating func value(depth: Int = 1) throws(TableError) -> Value {
        guard depth <= Value.depthLimit else { throw Value.tooDeep }
        if tokens.skip("{") { return .map(try map(depth: depth)) }
        if tokens.skip("<<") { return .set(try set()) }
        guard tokens.skip("[") else {
            let value = try scalarOrParameter()
            guard depth + value.depth - 1 <= Value.depthLimit else { throw Value.tooDeep }
            return value
        }
        var values: [Value] = []
        while try continues(until: "]", isFirst: values.isEmpty) { values.append(try value(depth: depth + 1)) }
        return .list(values)
    }

    /// Reads an operand, which in an update can be the sum or the difference of two.
    mutating func operand(inUpdate: Bool, depth: Int = 1) throws(TableError) -> Operand {
        // Each level can be a call within a sum.
        guard 2 * depth < Operand.depthLimit else { throw tokens.flaw("The expression has too many nesting levels") }
        let first = try summand(inUpdate: inUpdate, depth: depth)
        guard inUpdate, let sign: Operand.Function = tokens.skip("+") ? .plus : tokens.skip("-") ? .minus : nil else {
            return first
        }
        return try Operand(calling: sign, [first, summand(inUpdate: true, depth: depth)])
    }

    /// Reads a word, and the list of operands after it.
    mutating func arguments(inUpdate: Bool, depth: Int = 1) throws(TableError) -> [Operand] {
        tokens.advance()
        let end: String = try tokens.choice(["[": "]", "(": ")"])
        var operands: [Operand] = []
        repeat { operands.append(try operand(inUpdate: inUpdate, depth: depth)) } while try continues(until: end)
        return operands
    }

    private mutating func summand(inUpdate: Bool, depth: Int) throws(TableError) -> Operand {
        if tokens.skip("(") {
            let inner = try operand(inUpdate: inUpdate, depth: depth + 1)
            try tokens.expect(")")
            return inner
        }
        guard let name = tokens.function else { return try isAtName ? .path(path()) : .value(value()) }
        guard let function = Operand.Function(rawValue: name), (function != .size) == inUpdate else {
            throw tokens.flaw("The function \(name.prefix(40)) is unknown, or is not allowed")
        }
        return try Operand(calling: function, arguments(inUpdate: inUpdate, depth: depth + 1))
    }

    private mutating func scalarOrParameter() throws(TableError) -> Value {
        if tokens.skip("?") { return parameters.removeFirst() }
        if tokens.next.kind == .string { return .string(tokens.advance()) }
        if tokens.skip("NULL") { return .null }
        if tokens.skip("TRUE") { return .boolean(true) }
        if tokens.skip("FALSE") { return .boolean(false) }
        let isNegative = !tokens.skip("+") && tokens.skip("-")
        guard tokens.next.kind == .number else { throw tokens.expected("a value") }
        do {
            let number = try Number(text: tokens.next.bytes)
            tokens.advance()
            return .number(isNegative ? number.negated : number)
        } catch {
            throw tokens.flaw(String(error.message.prefix(200)))
        }
    }

    private mutating func map(depth: Int) throws(TableError) -> Item {
        var item = Item()
        while try continues(until: "}", isFirst: item.attributes.isEmpty) {
            guard tokens.next.kind == .string else { throw tokens.expected("a name in single quotes") }
            guard item[tokens.next.bytes] == nil else { throw tokens.flaw("A map has a name for the second time") }
            let name = tokens.advance()
            try Item.check(name: name)
            try tokens.expect(":")
            item[name] = try value(depth: depth + 1)
        }
        return item
    }

    private mutating func set() throws(TableError) -> ValueSet {
        let start = tokens.next.range.lowerBound
        var members: [Value] = []
        repeat { members.append(try scalarOrParameter()) } while try continues(until: ">>")
        guard let kind = Value.Kind.allCases.first(where: { kind in members.allSatisfy { $0.kind == kind.member } })
        else { throw tokens.flaw("Expected only strings, only numbers or only binary values in the set", at: start) }
        return try ValueSet(kind, members)
    }

    /// Reads the end of a list, or the comma before a further element.
    private mutating func continues(until end: String, isFirst: Bool = false) throws(TableError) -> Bool {
        if tokens.skip(end) { return false }
        guard isFirst || tokens.skip(",") else { throw tokens.expected("a comma or \(end)") }
        return true
    }
}
