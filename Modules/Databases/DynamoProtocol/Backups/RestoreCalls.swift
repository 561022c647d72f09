import StateMachines
import TableEngine
import TableItems

/// The operations that make a new table from the archive.
enum RestoreCalls {
    /// The overrides, with the names that they have in `CreateTable`.
    private static let overrides: KeyValuePairs<String, String> = [
        "BillingModeOverride": "BillingMode", "ProvisionedThroughputOverride": "ProvisionedThroughput",
        "OnDemandThroughputOverride": "OnDemandThroughput", "GlobalSecondaryIndexOverride": "GlobalSecondaryIndexes",
        "LocalSecondaryIndexOverride": "LocalSecondaryIndexes", "SSESpecificationOverride": "SSESpecification",
        "VectorIndexOverride": "VectorIndexes",
    ]

    static func fromBackup(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let arn = try BackupARN(given.required("BackupArn"))
        return try restore(.backup(arn), of: arn.table, given, from: origin)
    }

    static func toPointInTime(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let byName = try given["SourceTableName"]?.tableName()
        let byARN = try given["SourceTableArn"]?.tableName(needsARN: true)
        guard let table = byName ?? byARN, byARN == nil || byARN == table else {
            throw .validation("Give either SourceTableName or SourceTableArn")
        }
        let time = try given["RestoreDateTime"]?.time()
        if let usesLatest = try given["UseLatestRestorableTime"]?.flag(), usesLatest != (time == nil) {
            throw .validation("Give either RestoreDateTime or UseLatestRestorableTime")
        }
        return try restore(.table(table, time: time), of: table, given, from: origin)
    }

    private static func restore(
        _ source: TableBackupRequest.Source, of table: String, _ given: Parameters, from origin: DynamoCall.Origin
    ) throws(TableError) -> Translation {
        let name = try given.required("TargetTableName").resourceName()
        // The overrides are read later, on the archive's thread.
        guard given.json.readableBytes <= 256 << 10 else { throw .validation("A restore can have at most 256 KB") }
        let changes = given.renamed(overrides)
        try Refusals.check(changes)
        try TableEncryption.check(changes, from: origin)
        let target: TableBackupRequest.Target = { old throws(TableError) in
            try definition(of: name, like: old, with: changes)
        }
        return Translation(
            accesses: [DynamoCall.Access(table: table, reads: true), DynamoCall.Access(table: name, writes: true)],
            backupCall: TableBackupCall(describingTableOf: .restore(source, as: name, target), from: origin))
    }

    /// Returns a table that inherits only the keys, the indexes, the billing, the class and the encryption of another.
    private static func definition(of name: String, like source: Table, with given: Parameters) throws(TableError)
        -> Table
    {
        let old = try TableSettings(of: source)
        var settings = TableSettings()
        settings.isOnDemand = old.isOnDemand
        settings.throughputs = old.throughputs
        settings.tableClass = old.tableClass
        settings.encryption = old.encryption
        try settings.update(given)
        let reader = SchemaReader(of: source.schema)
        var schema = TableSchema(name: name, key: source.schema.key, indexes: source.schema.indexes)
        for (member, isGlobal) in IndexSchema.lists {
            let limit = isGlobal ? TableCalls.globalIndexLimit : TableCalls.localIndexLimit
            guard let entries = try given[member]?.list(0...limit) else { continue }
            schema.indexes.removeAll { $0.isGlobal == isGlobal }
            for entry in entries {
                let members = try entry.members()
                let index = try reader.index(members, isGlobal: isGlobal)
                schema.indexes.append(index)
                if isGlobal { try settings[index: index.name].update(members) }
            }
        }
        let globalNames = schema.indexes.filter(\.isGlobal).map(\.name)
        settings.throughputs = [settings[index: nil]] + globalNames.map { settings[index: $0] }
        try reader.check(schema, former: source.schema.keyAttributes)
        try settings.checkBilling()
        return Table(schema, settings: settings.packed)
    }
}
