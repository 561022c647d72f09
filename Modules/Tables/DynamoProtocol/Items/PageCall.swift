import JSONText
import StateMachines
import TableEngine
import TableItems

/// A page of a query or of a scan.
struct PageCall: Sendable {
    private enum Extent {
        case keys(KeyCondition, isReversed: Bool)
        case segment(Int, of: Int)
    }

    private enum Selection: String, CaseIterable {
        case specific = "SPECIFIC_ATTRIBUTES"
        case count = "COUNT"
        case all = "ALL_ATTRIBUTES"
        case projected = "ALL_PROJECTED_ATTRIBUTES"
    }

    private let tableName: String
    private let indexName: String?
    private let extent: Extent
    private let start: Item?
    private let limit: Int
    private let filter: Condition?
    private let selection: Selection
    private let projection: Projection?
    private let rate: Double
    private let usage: Usage
    private var skipsLoss: Bool = false

    static func query(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let expressions: Expressions = try Expressions(
            given, [.projection: "AttributesToGet", .filter: "QueryFilter", .keys: "KeyConditions"])
        guard let keys = expressions.keys else {
            throw .validation(
                "Either the KeyConditions or KeyConditionExpression parameter must be specified in the request.")
        }
        let isReversed: Bool = try given["ScanIndexForward"]?.flag() == false
        return try PageCall(given, expressions, .keys(keys, isReversed: isReversed)).translation
    }

    static func scan(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let expressions: Expressions = try Expressions(given, [.projection: "AttributesToGet", .filter: "ScanFilter"])
        let lack: String = "parameter is required but was not present in the request when"
        switch try (given["Segment"]?.integer(0...999_999), given["TotalSegments"]?.integer(1...1_000_000)) {
        case (_?, nil): throw .validation("The TotalSegments \(lack) Segment parameter is present")
        case (nil, _?): throw .validation("The Segment \(lack) parameter TotalSegments is present")
        case (let segment?, let count?) where segment >= count:
            throw .validation(
                "The Segment parameter is zero-based and must be less than parameter TotalSegments: "
                    + "Segment: \(segment) is not less than TotalSegments: \(count)")
        case (let segment, let count):
            var call = try PageCall(given, expressions, .segment(segment ?? 0, of: count ?? 1))
            if origin.offersDrafts { call.skipsLoss = try given["SkipLoss"]?.flag() == true }
            return call.translation
        }
    }

    private init(_ given: Parameters, _ expressions: Expressions, _ extent: Extent) throws(TableError) {
        (tableName, indexName) = try (given.tableName(), given["IndexName"]?.resourceName())
        (self.extent, filter, projection) = (extent, expressions.condition, expressions.projection)
        (start, limit) = try (given["ExclusiveStartKey"]?.item(), given["Limit"]?.integer(1...Int.max) ?? .max)
        (rate, usage) = try (Usage.readRate(given), Usage(given))
        selection =
            try given["Select"]?.choice(among: Selection.allCases, by: \.rawValue)
            ?? (projection != nil ? .specific : indexName == nil ? .all : .projected)
        guard (selection == .specific) == (projection != nil) else {
            throw .validation(
                "\(projection == nil ? "Must" : "Cannot") specify the AttributesToGet or ProjectionExpression when "
                    + "choosing to get \(selection.rawValue)")
        }
        guard selection != .projected || indexName != nil else {
            throw .validation("ALL_PROJECTED_ATTRIBUTES can be used only when reading with an IndexName")
        }
    }

    private var translation: Translation {
        Translation([DynamoCall.Access(table: tableName, reads: true)]) { tables throws(TableError) in
            [.page(try request(for: tables[0]))]
        } reply: { tables, results, json in
            switch try results[0].get() {
            case .page(let rows, let isCut):
                try write(rows, isCut: isCut, of: tables[0], to: &json)
            case .partialPage(let rows, let isCut, let shards):
                try write(rows, isCut: isCut, of: tables[0], to: &json)
                json.objects("Gaps", shards) { $0.write("Shard", literal: $1) }
            default:
                throw Translation.mismatch
            }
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

    private func request(for table: Table) throws(TableError) -> PageRequest {
        let place: Int? = try indexPlace(in: table)
        let index: IndexSchema? = place.map { table.schema.indexes[$0] }
        let key: KeySchema = index?.key ?? table.schema.key
        let after: (table: ItemKey, index: ItemKey?)? = try startKeys(table.schema.key, index?.key)
        var request: PageRequest = PageRequest(table: 0, try extent(of: key, after: after?.index ?? after?.table))
        (request.index, request.after, request.limit) = (place, after, limit)
        request.skipsLoss = skipsLoss
        if let index { request.fetchesItems = try needsItems(index, of: table.schema) }
        for path in (projection?.paths ?? []) + (filter?.paths ?? []) { try path.check(in: table.schema) }
        return request
    }

    private func startKeys(_ table: KeySchema, _ index: KeySchema?) throws(TableError) -> (ItemKey, ItemKey?)? {
        guard let start else { return nil }
        do throws(TableError) {
            guard start.keeping(table.names + (index?.names ?? [])) == start else { throw KeySchema.mismatch }
            return try (table.key(exactly: start.keeping(table.names)), index?.checkedKey(of: start))
        } catch {
            throw .validation("The provided starting key is invalid: \(error.message)")
        }
    }

    private func extent(of key: KeySchema, after: ItemKey?) throws(TableError) -> PageRequest.Extent {
        switch extent {
        case .segment(let segment, let count):
            if let after, PageRequest.segment(of: after.partition, among: count) != segment {
                throw .validation(
                    "The provided starting key is invalid: Invalid ExclusiveStartKey. Please use ExclusiveStartKey "
                        + "with correct Segment. TotalSegments: \(count) Segment: \(segment)")
            }
            return .segment(segment, of: count)
        case .keys(let condition, let isReversed):
            let (partition, range): (ByteBuffer, KeyRange) = try condition.keys(in: key)
            for name in filter?.attributes ?? [] where key.attributes.contains(where: { $0.isNamed(name) }) {
                throw .validation(
                    "Filter Expression can only contain non-primary key attributes: Primary key attribute: "
                        + String(buffer: name))
            }
            if let after, after.partition != partition || !range.contains(after.sort) {
                throw .validation("The provided starting key is outside query boundaries based on provided conditions")
            }
            return .partition(partition, sortKeys: range, isReversed: isReversed)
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

    private func write(_ rows: [StoredItem], isCut: Bool, of table: Table, to json: inout JSONWriter) throws {
        let index: IndexSchema? = table.schema.indexes.first { $0.name == indexName }
        let hasItems: Bool = try index.map { try needsItems($0, of: table.schema) } ?? false
        var (usage, byteCount, count): (Usage, Int, Int) = (usage, 0, 0)
        if selection != .count {
            json.bytes.reserveCapacity(rows.reduce(256) { $0 + $1.bytes.readableBytes + 64 })
            json.write(name: "Items")
            json.begin("[")
        }
        for row in rows {
            let item: Item = try Item(packed: row.bytes)
            let entry: Item? = hasItems ? index.map { table.schema.entry(for: item, in: $0) } : nil
            byteCount += entry?.byteCount ?? row.byteCount
            if hasItems { usage.read(row.byteCount, from: table.schema.id, rate: rate) }
            guard filter?.holds(for: item) ?? true else { continue }
            count += 1
            guard selection != .count else { continue }
            json.write((selection == .projected ? entry : projection?.apply(to: item)) ?? item)
        }
        if selection != .count { json.end("]") }
        json.write("Count", literal: count)
        json.write("ScannedCount", literal: rows.count)
        if isCut, let last = rows.last {
            let names: [String] = table.schema.key.names + (index?.key.names ?? [])
            json.write("LastEvaluatedKey", try Item(packed: last.bytes).keeping(names))
        }
        usage.read(byteCount, from: index?.id ?? table.schema.id, rate: rate)
        usage.write(for: table, to: &json)
    }
}
