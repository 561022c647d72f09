import StateMachines
import TableItems

/// Translates the parameters that DynamoDB had before expressions.
enum LegacyParameters {
    /// Reads `AttributesToGet`.
    static func projection(_ list: Parameter) throws(TableError) -> Projection {
        var paths: [Path] = []
        for name in try list.list(1...Parameter.countLimit) { paths.append(try Path(name.bytes())) }
        let projection: Projection = Projection(paths)
        for (path, next) in zip(projection.paths, projection.paths.dropFirst()) where path == next {
            throw .parameter("Duplicate value in attribute name: \(String(buffer: path.attribute))")
        }
        return projection
    }

    /// Reads `AttributeUpdates`.
    static func update(_ map: Parameter) throws(TableError) -> Update {
        try Update(map.members().all.map(action), isLegacy: true)
    }

    private static func action(_ entry: Parameter) throws(TableError) -> Update.Action {
        let (path, given): (Path, Parameters) = try (Path(ByteBuffer(string: entry.name)), entry.members())
        let verb: Update.Verb = try given["Action"]?.choice(["ADD": .add, "PUT": .set, "DELETE": .delete]) ?? .set
        guard let value = try given["Value"]?.value() else {
            if verb == .delete { return Update.Action(.remove, path) }
            throw .parameter("Only DELETE action is allowed when no attribute value is specified")
        }
        guard verb == .set || value.kind.member != nil || verb == .add && [.number, .list].contains(value.kind) else {
            throw .parameter("\(verb.rawValue) action is not supported for the type \(value.kind)")
        }
        return Update.Action(verb, path, .value(value))
    }

    /// Reads `Expected`, `QueryFilter`, `ScanFilter` or `KeyConditions`, with its `ConditionalOperator`.
    static func condition(_ map: Parameter?, joint: Parameter?) throws(TableError) -> Condition? {
        let needsAll: Bool = try joint?.choice(["AND": true, "OR": false]) ?? true
        var parts: [Condition] = []
        for entry in try map?.members(0...300).all ?? [] {
            let (path, given): (Path, Parameters) = try (Path(ByteBuffer(string: entry.name)), entry.members())
            let (test, list): (LegacyOperator, [Parameter]) =
                try map?.name == "Expected" ? expectation(given, of: entry.name) : comparison(given)
            parts.append(try test.condition(on: path, list.map { value throws(TableError) in try value.value() }))
        }
        guard joint == nil || !parts.isEmpty else {
            throw .validation("ConditionalOperator cannot be used without a Filter or Expected")
        }
        return Condition(joining: parts, needsAll: needsAll)
    }

    private static func comparison(_ given: Parameters) throws(TableError) -> (LegacyOperator, [Parameter]) {
        let name: Parameter = try given.required("ComparisonOperator")
        let values: [Parameter] = try given["AttributeValueList"]?.list() ?? given["Value"].map { [$0] } ?? []
        return (try name.choice(among: LegacyOperator.allCases, by: \.rawValue), values)
    }

    private static func expectation(_ given: Parameters, of name: String) throws(TableError)
        -> (LegacyOperator, [Parameter])
    {
        func error(_ rule: String) -> TableError { .parameter("\(rule) for Attribute: \(name)") }
        let (value, exists): (Parameter?, Bool?) = (given["Value"], try given["Exists"]?.flag())
        if given["ComparisonOperator"] != nil || given["AttributeValueList"] != nil {
            guard exists == nil else { throw error("Exists and ComparisonOperator cannot be used together") }
            guard value == nil || given["AttributeValueList"] == nil else {
                throw error("Value and AttributeValueList cannot be used together")
            }
            return try comparison(given)
        }
        switch (exists ?? true, value) {
        case (true, let value?): return (.equal, [value])
        case (true, nil): throw error("Value must be provided when Exists is \(exists == nil ? "null" : "true")")
        case (false, nil): return (.isAbsent, [])
        case (false, _): throw error("Value cannot be used when Exists is false")
        }
    }
}
