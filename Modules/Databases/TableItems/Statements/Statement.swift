import StateMachines

/// A statement of PartiQL, with the values of its parameters.
package struct Statement: Sendable {
    package var table: String = ""
    package internal(set) var index: String?
    /// `nil` for a `SELECT`.
    package internal(set) var action: ItemChange.Action?
    package internal(set) var projection: Projection?
    /// The whole `WHERE` clause, with its terms for keys.
    package internal(set) var condition: Condition?
    package internal(set) var returned: ItemChange.Returned = .nothing
    /// The item of an `INSERT`, or else the values that an item must have to meet the condition.
    var attributes: Item = Item()
    var order: [(attribute: ByteBuffer, isDescending: Bool)] = []

    init() {}

    package init(parsing text: ByteBuffer, parameters: [Value]) throws(TableError) {
        var parser = try StatementParser(text, parameters)
        self = try parser.parse()
    }

    /// Returns the key of the one item that it can concern, if it names one.
    package func key(in schema: KeySchema) -> Item? {
        let key = attributes.keeping(schema.names)
        return index == nil && key.attributes.count == schema.attributes.count ? key : nil
    }

    /// Returns the change that it makes. That of a `SELECT` is a check.
    package func change(in schema: KeySchema) throws(TableError) -> ItemChange {
        let path = try Path(ByteBuffer(string: schema.partition[0].name))
        let absence = Condition.Step.test(try Comparison(.isAbsent, [.path(path)]))
        if action == .put { return ItemChange(.put, attributes, if: Condition(steps: [absence])) }
        guard let condition, let key = key(in: schema) else {
            throw .validation("Where clause does not contain a mandatory equality on all key attributes")
        }
        // An absent item does not meet the terms for its key. That fails an update, but must not fail a deletion.
        let steps = action == .delete ? condition.steps + [absence, .or] : condition.steps
        var change = ItemChange(action ?? .check, key, if: Condition(steps: steps))
        change.returned = returned
        return change
    }

    /// Returns the ranges that a `SELECT` has to read, in their order; `nil` if it has to scan.
    package func ranges(in schema: KeySchema) throws(TableError) -> (parts: [PartitionRange], isReversed: Bool)? {
        guard let condition, let parts = try KeySearch(condition: condition, schema: schema).ranges() else {
            if order.isEmpty { return nil }
            throw .validation("ORDER BY needs a WHERE clause with = or IN on the partition key")
        }
        let isOnePartition = parts.allSatisfy { $0.partition == parts[0].partition }
        let varying = (isOnePartition ? schema.sort : schema.attributes).filter { attributes[$0.name] == nil }
        let fixed = schema.attributes.filter { !varying.contains($0) }
        let terms = order.filter { term in !fixed.contains { $0.isNamed(term.attribute) } }
        guard varying.starts(with: terms, by: { $0.isNamed($1.attribute) }) else {
            throw .validation(
                "ORDER BY must follow the key (\(schema.names.joined(separator: ", "))), and can skip only the "
                    + "attributes that have one value in the WHERE clause")
        }
        let (descends, isReversed) = try (isDescending(schema.partition), isDescending(schema.sort))
        let ordered = parts.sorted { left, right in
            left.partition == right.partition
                ? left.sort.start.precedes(right.sort.start, isReversed: isReversed)
                : left.partition.precedes(right.partition, isReversed: descends)
        }
        return (ordered, isReversed)
    }

    private func isDescending(_ part: [KeyAttribute]) throws(TableError) -> Bool {
        let directions = Set(order.filter { term in part.contains { $0.isNamed(term.attribute) } }.map(\.isDescending))
        guard directions.count <= 1 else {
            throw .validation("ORDER BY needs one direction for \(part.map(\.name).joined(separator: ", "))")
        }
        return directions.contains(true)
    }
}
