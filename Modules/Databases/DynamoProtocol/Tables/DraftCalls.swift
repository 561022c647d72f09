import JSONText
import TableEngine
import TableItems

/// The operations with which the command line restores a table. DynamoDB does not have them.
enum DraftCalls {
    static let readers: [String: DynamoCall.Reader] = [
        "DescribeTableSource": findSource, "BeginTableDraft": begin, "LoadTableDraft": load,
        "InstallTableDraft": install, "DiscardTableDraft": discard, "RecoverTables": RecoveryCall.read,
        "ListCheckpoints": CheckpointCalls.list, "SwapCheckpoint": CheckpointCalls.swap,
        "MeasureStreams": StreamSpaceCalls.measure, "PurgeStreams": StreamSpaceCalls.purge,
    ]

    private static func findSource(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        try translate(.findSource(table: given.tableName()), given)
    }

    private static func begin(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        var table: Table = try TableCalls.definition(given)
        table.schema.expiry = (try given["TimeToLiveAttribute"]?.attributeName()).map { ExpirySchema(attribute: $0) }
        return try translate(.begin(table), given)
    }

    private static func load(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let items: [Item] = try given.required("Items").list().map { item throws(TableError) in try item.item() }
        return try translate(.load(draft(given), items), given)
    }

    private static func install(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let replaced: String? = try given["ReplacedTableId"]?.text(36...36)
        let consent = DraftRules.consent { TableDescription.uuid(of: $0) == replaced }
        let count: Int = try given.required("ItemCount").integer(0...Int.max)
        return try translate(.install(draft(given), itemCount: count, source: number("Source", given), consent), given)
    }

    private static func discard(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        try translate(.discard(draft(given)), given)
    }

    private static func draft(_ given: Parameters) throws(TableError) -> DraftName {
        try DraftName(table: given.tableName(), id: number("Draft", given))
    }

    static func number(_ name: String, _ given: Parameters) throws(TableError) -> UInt64 {
        let member: Parameter = try given.required(name)
        guard let number = UInt64(try member.text(1...20)) else { throw member.violation("be a number of 64 bits") }
        return number
    }

    private static func translate(_ request: DraftRequest, _ given: Parameters) throws(TableError) -> Translation {
        let access: DynamoCall.Access = DynamoCall.Access(table: try given.tableName(), writes: true)
        return Translation(accesses: [access], request: .draft(request)) { answer, json in
            switch answer {
            case .draft(.source(let source)): json.write("Source", source?.description)
            case .draft(.begun(let name)): json.write("Draft", name.id.description)
            case .draft(.done): break
            default: throw Translation.mismatch
            }
        }
    }
}
