import StateMachines

/// The condition of a query: one partition key, and a range of its sort keys.
package struct KeyCondition: Sendable {
    private typealias Term = (attribute: ByteBuffer, test: Comparison.Operator, values: [Value])

    private static let unsupported: TableError = .validation("Query key condition not supported")
    /// The operators that are allowed with the key on their right, and what they are with it on their left.
    private static let mirrored: [Comparison.Operator: Comparison.Operator] = [
        .equal: .equal, .less: .greater, .greater: .less, .atMost: .atLeast, .atLeast: .atMost,
    ]

    private var terms: [Term] = []

    package init(_ condition: Condition) throws(TableError) {
        for step in condition.steps where step == .or || step == .not { throw Self.refusal(step == .or ? "OR" : "NOT") }
        for case .test(let comparison) in condition.steps {
            let term: Term = try Self.term(comparison)
            guard !terms.contains(where: { $0.attribute == term.attribute }) else {
                throw .validation("KeyConditionExpressions must only contain one condition per key")
            }
            guard terms.count < 2 else { throw .validation("Conditions on keys can be of length 1 or 2 only") }
            terms.append(term)
        }
    }

    private static func refusal(_ name: String) -> TableError {
        .validation("Invalid operator used in KeyConditionExpression: \(name)")
    }

    private static func term(_ comparison: Comparison) throws(TableError) -> Term {
        var (test, operands): (Comparison.Operator, [Operand]) = (comparison.test, comparison.operands)
        guard mirrored[test] != nil || test == .between || test == .beginsWith else { throw refusal(test.rawValue) }
        if operands[0].constant != nil, let other = mirrored[test] { (test, operands) = (other, operands.reversed()) }
        let values: [Value] = operands.compactMap(\.constant)
        guard case .path(let path) = operands[0], values.count == operands.count - 1 else {
            throw .validation(
                "Invalid condition in KeyConditionExpression: The operator \(test.rawValue) must compare one key "
                    + "attribute with values")
        }
        guard path.rest.isEmpty else {
            throw .validation("KeyConditionExpressions cannot have conditions on nested attributes")
        }
        return (path.attribute, test, values)
    }

    /// Returns the keys that it selects in a table or an index.
    package func keys(in schema: KeySchema) throws(TableError) -> (partition: ByteBuffer, sort: KeyRange) {
        let (equality, partition): (Comparison.Operator, [ByteBuffer]) = try bounds(of: schema.partition, in: schema)
        guard equality == .equal else { throw Self.unsupported }
        let all: KeyRange = KeyRange(start: ByteBuffer(), end: nil)
        guard terms.count == 2 else { return (partition[0], all) }
        guard let sort = schema.sort else { throw Self.unsupported }
        let (test, keys): (Comparison.Operator, [ByteBuffer]) = try bounds(of: sort, in: schema)
        let beyond: KeyRange = all.after(keys[keys.count - 1], isReversed: false)
        let range: KeyRange =
            switch test {
            case .less: all.before(keys[0])
            case .atMost: all.before(beyond.start)
            case .greater: beyond
            case .atLeast: all.from(keys[0])
            case .beginsWith: KeyRange(prefix: keys[0])
            default: KeyRange(start: keys[0], end: beyond.start)
            }
        return (partition[0], range)
    }

    private func bounds(of attribute: KeyAttribute, in schema: KeySchema) throws(TableError)
        -> (Comparison.Operator, [ByteBuffer])
    {
        guard let term = terms.first(where: { attribute.isNamed($0.attribute) }) else {
            throw .validation("Query condition missed key schema element: \(attribute.name)")
        }
        for value in term.values {
            guard value.kind == attribute.valueKind else {
                throw .parameter("Condition parameter type does not match schema type")
            }
            try schema.checkSize(of: value, for: attribute)
        }
        return (term.test, term.values.compactMap(\.keyBytes))
    }
}
