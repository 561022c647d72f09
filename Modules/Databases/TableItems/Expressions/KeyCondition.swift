import StateMachines

/// The condition of a query: one partition key, and a range of its sort keys.
package struct KeyCondition: Sendable {
    typealias Term = (attribute: ByteBuffer, test: Comparison.Operator, values: [Value])

    private static let unsupported: TableError = .validation("Query key condition not supported")
    /// The operators that are allowed with the key on their right, and what they are with it on their left.
    private static let mirrored: [Comparison.Operator: Comparison.Operator] = [
        .equal: .equal, .less: .greater, .greater: .less, .atMost: .atLeast, .atLeast: .atMost,
    ]

    private var terms: [Term] = []

    init(terms: [Term]) {
        self.terms = terms
    }

    package init(_ condition: Condition) throws(TableError) {
        for step in condition.steps where step == .or || step == .not { throw Self.refusal(step == .or ? "OR" : "NOT") }
        for case .test(let comparison) in condition.steps {
            let term: Term = try Self.term(comparison)
            guard !terms.contains(where: { $0.attribute == term.attribute }) else {
                throw .validation("KeyConditionExpressions must only contain one condition per key")
            }
            terms.append(term)
        }
    }

    private static func refusal(_ name: String) -> TableError {
        .validation("Invalid operator used in KeyConditionExpression: \(name)")
    }

    static func term(_ comparison: Comparison) throws(TableError) -> Term {
        var (test, operands): (Comparison.Operator, [Operand]) = (comparison.test, comparison.operands)
        guard mirrored[test] != nil || test == .between || test == .beginsWith else { throw refusal(test.rawValue) }
        if operands[0].constant != nil, let other = mirrored[test] { (test, operands) = (other, operands.reversed()) }
        let values: [Value] = operands.compactMap(\.constant)
        guard case .path(let path) = operands[0], values.count == operands.count - 1 else {
            let flaw: String =
                operands.flatMap(\.paths).count > 1
                ? "Multiple attribute names used in one condition"
                : "The operator \(test.rawValue) must compare a key attribute with values"
            throw .validation("Invalid KeyConditionExpression: Invalid condition in KeyConditionExpression: \(flaw)")
        }
        guard path.rest.isEmpty else {
            throw .validation("KeyConditionExpressions cannot have conditions on nested attributes")
        }
        return (path.attribute, test, values)
    }

    /// Returns the keys that it selects in a table or an index.
    package func keys(in schema: KeySchema) throws(TableError) -> PartitionRange {
        var partition: ByteBuffer = ByteBuffer()
        for (place, attribute) in schema.partition.enumerated() {
            let term: Term = try term(for: attribute)
            guard term.test == .equal else { throw Self.unsupported }
            partition = schema.partition.appending(term.values[0], at: place, to: partition)
        }
        try KeySchema.checkSizes(partition: partition, sort: nil)
        // The other terms are for the first attributes of the sort key, and each narrows the range of the one before.
        let count: Int = terms.count - schema.partition.count
        guard 0...schema.sort.count ~= count else { throw Self.unsupported }
        var range: KeyRange = KeyRange(start: ByteBuffer(), end: nil)
        for place in 0..<count {
            let term: Term = try term(for: schema.sort[place])
            guard term.test == .equal || place == count - 1 else { throw Self.unsupported }
            let keys: [ByteBuffer] = term.values.map {
                schema.sort.appending($0, at: place, to: range.start, isWhole: term.test != .beginsWith)
            }
            for key in keys { try KeySchema.checkSizes(partition: nil, sort: key) }
            range = Self.part(of: range, term.test, keys, areWhole: place == schema.sort.count - 1)
        }
        return (partition, range)
    }

    private static func part(of range: KeyRange, _ test: Comparison.Operator, _ keys: [ByteBuffer], areWhole: Bool)
        -> KeyRange
    {
        let last: ByteBuffer = keys[keys.count - 1]
        let beyond: ByteBuffer =
            (areWhole ? nil : KeyRange(prefix: last).end) ?? range.after(last, isReversed: false).start
        return switch test {
        case .less: range.before(last)
        case .atMost: range.before(beyond)
        case .greater: range.from(beyond)
        case .atLeast: range.from(last)
        case .beginsWith: KeyRange(prefix: last)
        default: KeyRange(start: keys[0], end: beyond)
        }
    }

    private func term(for attribute: KeyAttribute) throws(TableError) -> Term {
        guard let term = terms.first(where: { attribute.isNamed($0.attribute) }) else {
            throw .validation("Query condition missed key schema element: \(attribute.name)")
        }
        for value in term.values {
            guard value.kind == attribute.valueKind else {
                throw .parameter("Condition parameter type does not match schema type")
            }
            try attribute.checkIsNotEmpty(value)
        }
        return term
    }
}
