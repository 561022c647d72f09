import StateMachines

/// A write of one item, or a check of it. It travels to the node that has the item.
package struct ItemChange: Equatable, Sendable {
    package enum Action: Equatable, Sendable {
        case put, delete, check
        case update(Update)
    }

    /// What the report has of the item. The numbers travel between nodes.
    package enum Returned: Int, Sendable, Packable {
        case nothing, allOld, updatedOld, allNew, updatedNew
    }

    package let action: Action
    /// The item of a put, or else the key.
    package let attributes: Item
    package var condition: Condition?
    package var returned: Returned = .nothing
    /// Whether the error of a failed condition has the item.
    package var returnsItemOnFailure: Bool = false
    /// Whether the report has the capacity of each index.
    package var measuresIndexes: Bool = false

    package init(_ action: Action, _ attributes: Item, if condition: Condition? = nil) {
        (self.action, self.attributes, self.condition) = (action, attributes, condition)
    }

    package var isCheck: Bool { action == .check }

    /// Returns the key of its item, after all checks that do not need the stored item.
    package func key(in schema: TableSchema) throws(TableError) -> ItemKey {
        guard action != .put else {
            let key: ItemKey = try schema.key.checkedKey(of: attributes)
            guard attributes.byteCount <= Item.byteLimit else {
                throw .validation("Item size has exceeded the maximum allowed size")
            }
            try schema.checkIndexKeys(of: attributes, updating: nil)
            return key
        }
        let key: ItemKey = try schema.key.key(exactly: attributes)
        guard case .update(let update) = action else { return key }
        for action in update.actions where attributes[action.path.attribute] != nil {
            throw .parameter(
                "Cannot update attribute \(String(buffer: action.path.attribute)). This attribute is part of the key")
        }
        return key
    }

    /// Returns what the item becomes, and a packed ``ChangeReport``.
    package func apply(to old: Item?, in schema: TableSchema) throws(TableError) -> (item: Item?, report: ByteBuffer) {
        // The table may have another index than it had when the change was made.
        _ = try key(in: schema)
        guard condition?.holds(for: old ?? Item()) ?? true else {
            throw TableError(.conditionFailed, "The conditional request failed", item: returnsItemOnFailure ? old : nil)
        }
        var (new, values): (Item?, Item?) = (old, returned == .allOld ? old : nil)
        switch action {
        case .put: new = attributes
        case .delete: new = nil
        case .check: break
        case .update(let update):
            guard old != nil || update.creates else { break }
            let item: Item = try update.apply(to: old ?? attributes)
            try schema.checkIndexKeys(of: item, updating: old ?? Item())
            new = item
            guard returned == .updatedOld || returned == .updatedNew else { break }
            values = (returned == .updatedOld ? old : new).map(Projection(update.actions.map(\.path)).apply)
        }
        var report: ChangeReport = ChangeReport(values: returned == .allNew ? new : values, from: old, to: new)
        if measuresIndexes { report.measureIndexes(of: schema, from: old, to: new) }
        return (new, report.packed)
    }
}

extension ItemChange: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try buffer.decodeCount(limit: 3, "action") {
        case 0: action = .put
        case 1: action = .delete
        case 2: action = .check
        default: action = .update(try buffer.unpack())
        }
        (attributes, condition, returned) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
        (returnsItemOnFailure, measuresIndexes) = try (buffer.unpack(), buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch action {
        case .put: buffer.pack(0)
        case .delete: buffer.pack(1)
        case .check: buffer.pack(2)
        case .update(let update): buffer.pack(3, update)
        }
        buffer.pack(attributes, condition, returned, returnsItemOnFailure, measuresIndexes)
    }
}
