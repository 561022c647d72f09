import JSONText
import StateMachines
import TableEngine
import TableItems

/// The table or index that a query, a scan or a `SELECT` reads, and what it returns of the rows.
struct PageSource: Sendable {
    enum Selection: String, CaseIterable {
        case specific = "SPECIFIC_ATTRIBUTES"
        case count = "COUNT"
        case all = "ALL_ATTRIBUTES"
        case projected = "ALL_PROJECTED_ATTRIBUTES"
    }

    let indexName: String?
    let filter: Condition?
    let projection: Projection?
    let selection: Selection
    let rate: Double

    func index(in schema: TableSchema) -> IndexSchema? { schema.indexes.first { $0.name == indexName } }

    /// Returns the request for a page. `extent` gets the key of the table or the index, and the start in its terms.
    func request(
        for table: Table, after start: Item?, limit: Int,
        extent: (KeySchema, ItemKey?) throws(TableError) -> PageRequest.Extent
    ) throws(TableError) -> PageRequest {
        let place: Int? = try indexPlace(in: table)
        let index: IndexSchema? = place.map { table.schema.indexes[$0] }
        let key: KeySchema = index?.key ?? table.schema.key
        let after: (table: ItemKey, index: ItemKey?)? = try keys(of: start, table.schema.key, index?.key)
        var request: PageRequest = PageRequest(table: 0, try extent(key, after?.index ?? after?.table))
        (request.index, request.after, request.limit) = (place, after, limit)
        if let index { request.fetchesItems = try needsItems(index, of: table.schema) }
        for path in (projection?.paths ?? []) + (filter?.paths ?? []) { try path.check(in: table.schema) }
        return request
    }

    /// Writes the items that pass the filter, counts the capacity, and returns the number of those items.
    func write(_ rows: [StoredItem], of schema: TableSchema, usage: inout Usage, to json: inout JSONWriter) throws
        -> Int
    {
        let index: IndexSchema? = index(in: schema)
        let hasItems: Bool = try index.map { try needsItems($0, of: schema) } ?? false
        var (byteCount, count): (Int, Int) = (0, 0)
        if selection != .count {
            json.bytes.reserveCapacity(rows.reduce(256) { $0 + $1.bytes.readableBytes + 64 })
            json.write(name: "Items")
            json.begin("[")
        }
        for row in rows {
            let item: Item = try Item(packed: row.bytes)
            let entry: Item? = hasItems ? index.map { schema.entry(for: item, in: $0) } : nil
            byteCount += entry?.byteCount ?? row.byteCount
            if hasItems { usage.read(row.byteCount, from: schema.id, rate: rate) }
            guard filter?.holds(for: item) ?? true else { continue }
            count += 1
            guard selection != .count else { continue }
            json.write((selection == .projected ? entry : projection?.apply(to: item)) ?? item)
        }
        if selection != .count { json.end("]") }
        usage.read(byteCount, from: index?.id ?? schema.id, rate: rate)
        return count
    }

    func lastKey(of rows: [StoredItem], in schema: TableSchema) throws -> Item? {
        try rows.last.map {
            try Item(packed: $0.bytes).keeping(schema.key.names + (index(in: schema)?.key.names ?? []))
        }
    }

    private func indexPlace(in table: Table) throws(TableError) -> Int? {
        guard let indexName else { return nil }
        guard let place = table.schema.indexes.firstIndex(where: { $0.name == indexName }) else {
            throw .validation("The table does not have the specified index: \(indexName)")
        }
        guard !table.building.contains(table.schema.indexes[place].id) else {
            throw .validation("Cannot read from backfilling global secondary index: \(indexName)")
        }
        guard rate < 1 || !table.schema.indexes[place].isGlobal else {
            throw .validation("Consistent reads are not supported on global secondary indexes")
        }
        return place
    }

    private func keys(of start: Item?, _ table: KeySchema, _ index: KeySchema?) throws(TableError) -> (
        ItemKey, ItemKey?
    )? {
        guard let start else { return nil }
        do throws(TableError) {
            guard start.keeping(table.names + (index?.names ?? [])) == start else { throw KeySchema.mismatch }
            return try (table.key(exactly: start.keeping(table.names)), index?.checkedKey(of: start))
        } catch {
            throw .validation("The provided starting key is invalid: \(error.message)")
        }
    }

    /// Returns whether the request reads attributes that a local index lacks, and throws if a global one does.
    private func needsItems(_ index: IndexSchema, of schema: TableSchema) throws(TableError) -> Bool {
        guard let names = schema.names(in: index)?.map({ ByteBuffer(string: $0) }) else { return false }
        let lacking: ByteBuffer? = projection?.paths.map(\.attribute).first { !names.contains($0) }
        guard index.isGlobal else {
            return selection == .all || lacking != nil || filter?.attributes.allSatisfy(names.contains) == false
        }
        guard selection != .all else {
            throw .parameter(
                "Select type ALL_ATTRIBUTES is not supported for global secondary index \(index.name) because its "
                    + "projection type is not ALL")
        }
        guard let lacking else { return false }
        throw .parameter("Global secondary index \(index.name) does not project [\(String(buffer: lacking))]")
    }
}
