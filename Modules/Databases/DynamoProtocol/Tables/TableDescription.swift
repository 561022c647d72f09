import JSONText
import TableEngine
import TableItems

/// A table as `DescribeTable` gives it.
struct TableDescription {
    private let table: Table
    private let settings: TableSettings
    private let sizes: [TableSize]?
    private let region: String
    private var disks: ClusterDisks = .undeclared

    /// Creates a description. The sizes are `nil` if they are unknown, and empty for a new table.
    init(_ table: Table, sizes: [TableSize]?, region: String) throws(TableError) {
        (self.table, settings, self.sizes) = (table, try TableSettings(of: table), table.isDeleting ? [] : sizes)
        self.region = region
    }

    /// Creates the description of a table that is in the cluster now.
    init(_ table: Table, sizes: [TableSize]?, for origin: DynamoCall.Origin) throws(TableError) {
        try self.init(table, sizes: sizes, region: origin.region())
        if settings.encryption != nil { disks = origin.disks() }
    }

    private var arn: String { Self.arn(of: table.schema.name, in: region) }

    /// `ARCHIVED` is DynamoDB's only final status of a table that cannot be used, and SDKs show its reason.
    private var status: String {
        if table.isDeleting { return "DELETING" }
        if settings.origin?.failure != nil { return "ARCHIVED" }
        if table.isPlaceholder || table.isArriving { return "CREATING" }
        return table.isStreamSettling ? "UPDATING" : "ACTIVE"
    }

    func write(as name: String, to json: inout JSONWriter) {
        let created: Double = Double(table.creationTime) / 1000
        json.object(name) { json in
            json.write("TableName", table.schema.name)
            json.write("TableStatus", status)
            json.write("TableArn", arn)
            json.write("TableId", Self.uuid(of: table))
            writeSize(at: 0, as: "TableSizeBytes", to: &json)
            json.write("PendingIntents", literal: sizes?.reduce(0) { $0 + $1.intentCount })
            json.write("ReceiptBytes", literal: sizes?.first?.receiptBytes)
            json.write("ShardCount", literal: table.shardCount)
            json.object("BillingModeSummary") { json in
                json.write("BillingMode", settings.billingMode)
                if settings.isOnDemand { json.write("LastUpdateToPayPerRequestDateTime", literal: created) }
            }
            settings[index: nil].write(to: &json)
            json.write("DeletionProtectionEnabled", literal: settings.isProtected)
            if let name = settings.tableClass { json.object("TableClassSummary") { $0.write("TableClass", name) } }
            StreamSpecification.write(of: table.schema, in: region, to: &json)
            guard !table.isDeleting else { return }
            settings.encryption?.write(on: disks, to: &json)
            json.write("CreationDateTime", literal: created)
            json.objects("AttributeDefinitions", table.schema.keyAttributes) { json, attribute in
                json.write("AttributeName", attribute.name)
                json.write("AttributeType", attribute.kind.rawValue)
            }
            Self.write(table.schema.key, to: &json)
            writeIndexes(to: &json) { writeState(ofIndexAt: $1, to: &$0) }
            settings.origin?.write(isInProgress: status == "CREATING", in: region, to: &json)
        }
    }

    /// Writes the table as `DescribeBackup` gives it. It has no encryption, because the archive is on other disks.
    func writeAsSource(to json: inout JSONWriter) {
        json.object("SourceTableDetails") { json in
            json.write("TableName", table.schema.name)
            json.write("TableArn", arn)
            json.write("TableId", Self.uuid(of: table))
            json.write("TableCreationDateTime", time: table.creationTime)
            json.write("BillingMode", settings.billingMode)
            writeSize(at: 0, as: "TableSizeBytes", to: &json)
            Self.write(table.schema.key, to: &json)
            settings[index: nil].write(to: &json)
        }
        json.object("SourceTableFeatureDetails") { json in
            writeIndexes(to: &json) { json, place in
                let index = table.schema.indexes[place]
                if index.isGlobal { settings[index: index.name].write(to: &json) }
            }
            if table.schema.expiry != nil { ExpiryCalls.writeDescription(of: table, to: &json) }
        }
    }

    static func arn(of table: String, in region: String) -> String {
        "arn:aws:dynamodb:\(region):000000000000:table/\(table)"
    }

    static func uuid(of table: Table) -> String { uuid(id: table.schema.id, creationTime: table.creationTime) }

    static func uuid(id: UInt64, creationTime: UInt64) -> String {
        let digits: String = String(UInt128(id) << 64 | UInt128(creationTime), radix: 16)
        var text: [Character] = Array(repeating: "0", count: 32 - digits.count) + Array(digits)
        for place in [20, 16, 12, 8] { text.insert("-", at: place) }
        return String(text)
    }

    static func write(_ key: KeySchema, to json: inout JSONWriter) {
        json.objects("KeySchema", key.names.enumerated()) { json, name in
            json.write("AttributeName", name.element)
            json.write("KeyType", name.offset < key.partition.count ? "HASH" : "RANGE")
        }
    }

    private func writeSize(at place: Int, as name: String, to json: inout JSONWriter) {
        guard let sizes else { return }
        json.write("ItemCount", literal: place < sizes.count ? sizes[place].itemCount : 0)
        json.write(name, literal: place < sizes.count ? sizes[place].byteCount : 0)
    }

    private func writeIndexes(to json: inout JSONWriter, adding more: (inout JSONWriter, _ place: Int) -> Void) {
        for (member, isGlobal) in IndexSchema.lists {
            let places: [Int] = table.schema.indexes.indices.filter { table.schema.indexes[$0].isGlobal == isGlobal }
            guard !places.isEmpty else { continue }
            json.objects(member, places) { json, place in
                write(table.schema.indexes[place], to: &json)
                more(&json, place)
            }
        }
    }

    private func write(_ index: IndexSchema, to json: inout JSONWriter) {
        json.write("IndexName", index.name)
        json.write("IndexArn", "\(arn)/index/\(index.name)")
        Self.write(index.key, to: &json)
        json.object("Projection") { json in
            guard let names = index.projected else { return json.write("ProjectionType", "ALL") }
            json.write("ProjectionType", names.isEmpty ? "KEYS_ONLY" : "INCLUDE")
            if !names.isEmpty { json.list("NonKeyAttributes", names) { $0.write(string: $1.utf8) } }
        }
    }

    private func writeState(ofIndexAt place: Int, to json: inout JSONWriter) {
        let index: IndexSchema = table.schema.indexes[place]
        writeSize(at: place + 1, as: "IndexSizeBytes", to: &json)
        guard index.isGlobal else { return }
        settings[index: index.name].write(to: &json)
        let isBuilding: Bool = table.building.contains(index.id)
        json.write("IndexStatus", isBuilding || table.isPlaceholder ? "CREATING" : "ACTIVE")
        guard isBuilding else { return }
        json.write("Backfilling", literal: true)
        json.write("BackfillProgress", literal: table.progress)
    }
}
