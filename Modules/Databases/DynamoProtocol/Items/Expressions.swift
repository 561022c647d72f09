import StateMachines
import TableItems

/// The expressions of a request, each of which may be given by a legacy parameter instead.
struct Expressions: Sendable {
    enum Kind: String {
        case projection = "ProjectionExpression"
        case update = "UpdateExpression"
        case condition = "ConditionExpression"
        case filter = "FilterExpression"
        case keys = "KeyConditionExpression"
    }

    private(set) var projection: Projection?
    private(set) var update: Update?
    /// The condition of a write, or the filter of a read.
    private(set) var condition: Condition?
    private(set) var keys: KeyCondition?

    /// Reads the kinds that an operation has, which come with the names of their legacy parameters.
    init(_ given: Parameters, _ kinds: KeyValuePairs<Kind, String>) throws(TableError) {
        let modern: [String] = kinds.compactMap { given[$0.key.rawValue]?.name }
        let joint: Parameter? = given["ConditionalOperator"]
        guard !modern.isEmpty else {
            if let unused = given["ExpressionAttributeNames"] ?? given["ExpressionAttributeValues"] {
                throw .validation("\(unused.name) can only be specified when using expressions")
            }
            for (kind, name) in kinds { try read(kind, legacy: given[name], joint: joint) }
            return
        }
        // Only legacy conditions on keys can be combined with other kinds of expression.
        let hasKeys: Bool = modern.contains(Kind.keys.rawValue)
        let legacy: [String] = (kinds.map { $0 != .keys || hasKeys ? given[$1] : nil } + [joint]).compactMap {
            $0?.name
        }
        guard legacy.isEmpty else {
            throw .validation(
                "Can not use both expression and non-expression parameters in the same request: Non-expression "
                    + "parameters: {\(legacy.joined(separator: ", "))} "
                    + "Expression parameters: {\(modern.joined(separator: ", "))}")
        }
        let substitutions: Substitutions = try Substitutions(
            names: Self.entries(given["ExpressionAttributeNames"], areNames: true),
            values: Self.entries(given["ExpressionAttributeValues"], areNames: false))
        for (kind, name) in kinds {
            if kind == .keys { try read(kind, legacy: given[name], joint: nil) }
            guard let text = try given[kind.rawValue]?.bytes() else { continue }
            switch kind {
            case .projection: projection = try Projection(parsing: text, with: substitutions)
            case .update: update = try Update(parsing: text, with: substitutions)
            case .condition, .filter: condition = try Condition(parsing: text, as: kind.rawValue, with: substitutions)
            case .keys: keys = try KeyCondition(Condition(parsing: text, as: kind.rawValue, with: substitutions))
            }
        }
        try substitutions.checkAllAreUsed()
    }

    private mutating func read(_ kind: Kind, legacy: Parameter?, joint: Parameter?) throws(TableError) {
        switch kind {
        case .projection: projection = try legacy.map(LegacyParameters.projection)
        case .update: update = try legacy.map(LegacyParameters.update)
        case .condition, .filter: condition = try LegacyParameters.condition(legacy, joint: joint)
        case .keys: keys = try LegacyParameters.condition(legacy, joint: nil).map(KeyCondition.init)
        }
    }

    private static func entries(_ map: Parameter?, areNames: Bool) throws(TableError) -> Item {
        guard let map else { return Item() }
        var entries: [Item.Attribute] = []
        for entry in try map.members().all {
            do {
                let value: Value = try areNames ? .string(entry.bytes()) : entry.value()
                entries.append(Item.Attribute(ByteBuffer(string: entry.name), value))
            } catch {
                throw TableError(
                    error.kind, "\(map.name) contains invalid value: \(error.message) for key \(entry.name)")
            }
        }
        guard !entries.isEmpty else { throw .validation("\(map.name) must not be empty") }
        return Item(entries)
    }
}
