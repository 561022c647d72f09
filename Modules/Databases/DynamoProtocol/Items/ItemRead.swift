import TableEngine
import TableItems

/// A read of an item by its key: alone, in a batch or in a transaction.
struct ItemRead: Sendable {
    /// The place of its table among those of the request.
    let table: Int
    let key: Item
    let projection: Projection?
    /// The units of capacity for each 4 KB.
    let rate: Double
    /// An item that does not meet it counts as absent.
    var filter: Condition?

    static func projection(_ given: Parameters) throws(TableError) -> Projection? {
        try Expressions(given, [.projection: "AttributesToGet"]).projection
    }

    func address(in tables: [Table]) throws(TableError) -> ItemAddress {
        for path in projection?.paths ?? [] { try path.check(in: tables[table].schema) }
        return ItemAddress(table: table, key: try tables[table].schema.key.key(exactly: key))
    }

    static func items(in result: Result<OperationResult, TableFailure>, count: Int = 1) throws -> [StoredItem?] {
        guard case .items(let items) = try result.get(), items.count == count else { throw Translation.mismatch }
        return items
    }

    /// Returns what the reply has of a stored item, and counts the capacity.
    func item(_ stored: StoredItem?, in tables: [Table], usage: inout Usage) throws -> Item? {
        usage.read(stored?.byteCount ?? 0, from: tables[table].schema.id, rate: rate)
        guard let stored else { return nil }
        let item: Item = try Item(packed: stored.bytes)
        guard filter?.holds(for: item) ?? true else { return nil }
        return projection?.apply(to: item) ?? item
    }
}
