import StateMachines

/// Puts the operators of a condition into postfix order (Dijkstra's shunting yard).
private struct ConditionParser {
    /// In the order of their precedence.
    private enum Pending: Comparable {
        case parenthesis, or, and, not
    }

    private var steps: [Condition.Step] = []
    private var pending: [Pending] = []

    mutating func parse(_ reader: inout ExpressionReader) throws(TableError) -> Condition {
        while true {
            if reader.skip("(") {
                pending.append(.parenthesis)
                continue
            }
            if reader.skip("NOT") {
                pending.append(.not)
            } else {
                steps.append(.test(try comparison(&reader)))
                try closeParentheses(&reader)
                guard let joint: Pending = reader.skip("AND") ? .and : reader.skip("OR") ? .or : nil else { break }
                flush(downTo: joint)
                pending.append(joint)
            }
            try reader.countOperator()
        }
        flush(downTo: .or)
        guard pending.isEmpty else { throw reader.syntaxError }
        return Condition(steps: steps)
    }

    private mutating func flush(downTo weakest: Pending) {
        while let last = pending.last, last >= weakest {
            steps.append(last == .not ? .not : last == .and ? .and : .or)
            pending.removeLast()
        }
    }

    private mutating func closeParentheses(_ reader: inout ExpressionReader) throws(TableError) {
        while reader.next == ")" {
            flush(downTo: .or)
            try close(&reader)
        }
    }

    private mutating func close(_ reader: inout ExpressionReader) throws(TableError) {
        guard pending.popLast() == .parenthesis, reader.skip(")") else { throw reader.syntaxError }
        guard pending.last == .parenthesis, reader.next == ")" else { return }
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
