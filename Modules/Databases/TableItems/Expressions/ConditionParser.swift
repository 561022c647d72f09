import StateMachines

/// Reads a condition in the syntax of expressions.
private struct ConditionParser {
    private var yard: ShuntingYard = ShuntingYard()

    mutating func parse(_ reader: inout ExpressionReader) throws(TableError) -> Condition {
        while true {
            if reader.skip("(") {
                yard.pending.append(.parenthesis)
                continue
            }
            if reader.skip("NOT") {
                yard.pending.append(.not)
            } else {
                yard.steps.append(.test(try comparison(&reader)))
                try closeParentheses(&reader)
                guard let joint: ShuntingYard.Pending = reader.skip("AND") ? .and : reader.skip("OR") ? .or : nil else {
                    break
                }
                yard.flush(downTo: joint)
                yard.pending.append(joint)
            }
            try reader.countOperator()
        }
        yard.flush(downTo: .or)
        guard yard.pending.isEmpty else { throw reader.syntaxError }
        return Condition(steps: yard.steps)
    }

    private mutating func closeParentheses(_ reader: inout ExpressionReader) throws(TableError) {
        while reader.next == ")" {
            yard.flush(downTo: .or)
            try close(&reader)
        }
    }

    private mutating func close(_ reader: inout ExpressionReader) throws(TableError) {
        guard yard.pending.popLast() == .parenthesis, reader.skip(")") else { throw reader.syntaxError }
        guard yard.pending.last == .parenthesis, reader.next == ")" else { return }
        throw .validation("The expression has redundant parentheses;")
    }

    private mutating func comparison(_ reader: inout ExpressionReader) throws(TableError) -> Comparison {
        if let test = reader.function.flatMap(Comparison.Operator.init) {
            let operands: [Operand] = try reader.arguments(inUpdate: false)
            guard Comparison.Operator(rawValue: reader.next.uppercased()) == nil else {
                throw .misuse(of: test.rawValue)
            }
            return try Comparison(test, operands)
        }
        var operands: [Operand] = [try reader.operand(inUpdate: false)]
        // The last parenthesis has turned out to belong to the operand.
        if reader.next == ")" { try close(&reader) }
        guard let test = Comparison.Operator(rawValue: reader.next.uppercased()) else {
            if case .call(let function, _) = operands[0] { throw .misuse(of: function.rawValue) }
            throw reader.syntaxError
        }
        guard test != .among else { return try Comparison(test, operands + reader.arguments(inUpdate: false)) }
        try reader.expect(test.rawValue)
        try reader.countOperator()
        operands.append(try reader.operand(inUpdate: false))
        if test == .between {
            try reader.expect("AND")
            operands.append(try reader.operand(inUpdate: false))
        }
        return try Comparison(test, operands)
    }
}

extension Condition {
    /// Reads the expression of a parameter such as `FilterExpression`.
    package init(parsing text: ByteBuffer, as parameter: String, with substitutions: Substitutions) throws(TableError) {
        var parser: ConditionParser = ConditionParser()
        self = try ExpressionReader.read(text, as: parameter, substitutions) { reader throws(TableError) in
            try parser.parse(&reader)
        }
    }
}
