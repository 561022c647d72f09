/// An operator of the conditions that DynamoDB had before expressions, such as `Expected` and `KeyConditions`.
package enum LegacyOperator: String, CaseIterable, Sendable {
    case equal = "EQ"
    case unequal = "NE"
    case less = "LT"
    case atMost = "LE"
    case greater = "GT"
    case atLeast = "GE"
    case between = "BETWEEN"
    case among = "IN"
    case exists = "NOT_NULL"
    case isAbsent = "NULL"
    case beginsWith = "BEGINS_WITH"
    case contains = "CONTAINS"
    case lacks = "NOT_CONTAINS"

    private var test: Comparison.Operator {
        switch self {
        case .equal: .equal
        case .unequal: .unequal
        case .less: .less
        case .atMost: .atMost
        case .greater: .greater
        case .atLeast: .atLeast
        case .between: .between
        case .among: .among
        case .exists: .exists
        case .isAbsent: .isAbsent
        case .beginsWith: .beginsWith
        case .contains, .lacks: .contains
        }
    }

    private func allows(_ kind: Value.Kind) -> Bool {
        switch self {
        case .equal, .unequal: true
        case .beginsWith: kind == .string || kind == .binary
        case .contains, .lacks: kind.isOrdered || kind == .boolean || kind == .null
        default: kind.isOrdered
        }
    }

    package func condition(on path: Path, _ values: [Value]) throws(TableError) -> Condition {
        guard self == .among ? !values.isEmpty : values.count == test.operandCount - 1 else {
            throw .parameter("Invalid number of argument(s) for the \(rawValue) ComparisonOperator")
        }
        for value in values where !allows(value.kind) {
            throw .parameter("ComparisonOperator \(rawValue) is not valid for \(value.kind) AttributeValue type")
        }
        guard values.allSatisfy({ $0.kind == values[0].kind }) else {
            throw .parameter("AttributeValues inside AttributeValueList must be of same type")
        }
        let step: Condition.Step = .test(try Comparison(test, [.path(path)] + values.map(Operand.value)))
        guard self == .lacks else { return Condition(steps: [step]) }
        return Condition(steps: [step, .not, .test(try Comparison(.exists, [.path(path)])), .and])
    }
}

extension Condition {
    /// Creates the condition that all of some hold, or any; `nil` if there are none.
    package init?(joining parts: [Condition], needsAll: Bool) {
        guard let first = parts.first else { return nil }
        steps = first.steps + parts.dropFirst().flatMap { $0.steps + [needsAll ? .and : .or] }
    }
}
