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

    private let tableName: String
    private let source: PageSource
    private let extent: Extent
    private let start: Item?
    private let limit: Int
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
        (tableName, self.extent) = (try given.tableName(), extent)
        let (indexName, projection) = (try given["IndexName"]?.resourceName(), expressions.projection)
        (start, limit) = try (given["ExclusiveStartKey"]?.item(), given["Limit"]?.integer(1...Int.max) ?? .max)
        let rate: Double = try Usage.readRate(given)
        usage = try Usage(given)
        let selection: PageSource.Selection =
            try given["Select"]?.choice(among: PageSource.Selection.allCases, by: \.rawValue)
            ?? (projection != nil ? .specific : indexName == nil ? .all : .projected)
        guard (selection == .specific) == (projection != nil) else {
            throw .validation(
                "\(projection == nil ? "Must" : "Cannot") specify the AttributesToGet or ProjectionExpression when "
                    + "choosing to get \(selection.rawValue)")
        }
        guard selection != .projected || indexName != nil else {
            throw .validation("ALL_PROJECTED_ATTRIBUTES can be used only when reading with an IndexName")
        }
        source = PageSource(
            indexName: indexName, filter: expressions.condition, projection: projection, selection: selection,
            rate: rate)
    }

    private var translation: Translation {
        Translation([DynamoCall.Access(table: tableName, reads: true)]) { tables throws(TableError) in
            var request = try source.request(for: tables[0], after: start, limit: limit, extent: extent(of:after:))
            request.skipsLoss = skipsLoss
            return [.page(request)]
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
            for name in source.filter?.attributes ?? [] where key.attributes.contains(where: { $0.isNamed(name) }) {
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

    private func write(_ rows: [StoredItem], isCut: Bool, of table: Table, to json: inout JSONWriter) throws {
        var usage: Usage = usage
        let count: Int = try source.write(rows, of: table.schema, usage: &usage, to: &json)
        json.write("Count", literal: count)
        json.write("ScannedCount", literal: rows.count)
        if isCut { json.write("LastEvaluatedKey", try source.lastKey(of: rows, in: table.schema)) }
        usage.write(for: table, to: &json)
    }
}
