import StateMachines

/// Reads the condition of a statement. It does not recurse, however deeply the condition is nested.
struct WhereParser {
    private static let types: KeyValuePairs<String, Value.Kind?> = [
        "MISSING": nil, "NULL": .null, "STRING": .string, "BOOL": .boolean, "BOOLEAN": .boolean, "LIST": .list,
    ]
    private static let operators: KeyValuePairs<String, Comparison.Operator> = [
        "=": .equal, "<>": .unequal, "!=": .unequal, "<": .less, "<=": .atMost, ">": .greater, ">=": .atLeast,
        "BETWEEN": .between, "IN": .among, "IS": .hasType,
    ]

    private var yard: ShuntingYard = ShuntingYard()
    private var openCount: Int = 0

    mutating func parse(_ reader: inout TermReader) throws(TableError) -> Condition {
        // About every other step is a comparison.
        while yard.steps.count + yard.pending.count < 2 * ExpressionReader.operatorLimit {
            if reader.tokens.skip("(") {
                yard.pending.append(.parenthesis)
                openCount += 1
            } else if reader.tokens.skip("NOT") {
                yard.pending.append(.not)
            } else {
                yard.steps.append(.test(try comparison(&reader)))
                if try !continues(&reader.tokens) { return Condition(steps: yard.steps) }
            }
        }
        throw reader.tokens.flaw("The condition has too many operators or nesting levels")
    }

    /// Reads what follows a comparison, and returns whether another one has to follow.
    private mutating func continues(_ tokens: inout StatementScanner) throws(TableError) -> Bool {
        while openCount > 0, tokens.skip(")") {
            yard.flush(downTo: .or)
            yard.pending.removeLast()
            openCount -= 1
        }
        let joint: ShuntingYard.Pending? = tokens.skip("AND") ? .and : tokens.skip("OR") ? .or : nil
        yard.flush(downTo: joint ?? .or)
        if let joint { yard.pending.append(joint) } else if openCount > 0 { throw tokens.expected(")") }
        return joint != nil
    }

    private mutating func comparison(_ reader: inout TermReader) throws(TableError) -> Comparison {
        if let test = reader.tokens.function.flatMap(Comparison.Operator.init) {
            let operands = try reader.arguments(inUpdate: false)
            if reader.tokens.skip("="), try reader.tokens.choice(["TRUE": false, "FALSE": true]) {
                yard.pending.append(.not)
            }
            return try Comparison(test, operands)
        }
        var operands = [try reader.operand(inUpdate: false)]
        if reader.tokens.skip("NOT") {
            guard ["IN", "BETWEEN"].contains(reader.tokens.next.symbol) else {
                throw reader.tokens.expected("IN or BETWEEN")
            }
            yard.pending.append(.not)
        }
        if reader.tokens.next.symbol == "IN" {
            return try Comparison(.among, operands + reader.arguments(inUpdate: false))
        }
        let test = try reader.tokens.choice(Self.operators)
        if test == .hasType {
            if reader.tokens.skip("NOT") { yard.pending.append(.not) }
            guard let kind = try reader.tokens.choice(Self.types) else { return try Comparison(.isAbsent, operands) }
            return try Comparison(test, operands + [.value(.string(ByteBuffer(string: kind.description)))])
        }
        operands.append(try reader.operand(inUpdate: false))
        if test == .between {
            try reader.tokens.expect("AND")
            operands.append(try reader.operand(inUpdate: false))
        }
        return try Comparison(test, operands)
    }
}
