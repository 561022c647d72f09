import StateMachines

extension Update {
    package init(parsing text: ByteBuffer, with substitutions: Substitutions) throws(TableError) {
        self = try ExpressionReader.read(text, as: "UpdateExpression", substitutions) { reader throws(TableError) in
            var actions: [Action] = []
            repeat {
                guard let verb = Verb.allCases.first(where: { reader.skip($0.rawValue) }) else {
                    throw reader.syntaxError
                }
                guard !actions.contains(where: { $0.verb == verb }) else {
                    throw .validation("The \"\(verb.rawValue)\" section can only be used once in an update expression;")
                }
                repeat { actions.append(try Self.action(verb, &reader)) } while reader.skip(",")
            } while !reader.next.isEmpty
            return try Update(actions)
        }
    }

    private static func action(_ verb: Verb, _ reader: inout ExpressionReader) throws(TableError) -> Action {
        let path: Path = try reader.path()
        switch verb {
        case .remove: return Action(verb, path)
        case .set:
            try reader.expect("=")
            return Action(verb, path, try sum(&reader))
        case .add, .delete:
            guard let value = try reader.value() else { throw reader.syntaxError }
            try [Operand.value(value)].check(for: verb.rawValue) { $0.member != nil || $0 == .number && verb == .add }
            return Action(verb, path, .value(value))
        }
    }

    private static func sum(_ reader: inout ExpressionReader) throws(TableError) -> Operand {
        // A parenthesis can enclose the first operand, or the sum.
        var isOpen: Bool = reader.skip("(")
        var result: Operand = try reader.operand(inUpdate: true)
        isOpen = isOpen && !reader.skip(")")
        if let sign: Operand.Function = reader.skip("+") ? .plus : reader.skip("-") ? .minus : nil {
            try reader.countOperator()
            result = try Operand(calling: sign, [result, reader.operand(inUpdate: true)])
        }
        if isOpen { try reader.expect(")") }
        return result
    }
}
