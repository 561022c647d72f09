import JSONText
import StateMachines
import TableEngine
import TableItems

/// The operations on whole tables.
enum TableCalls {
    private enum IndexUpdate: Sendable {
        case create(IndexSchema, Parameters)
        case update(String, Parameters)
        case delete(String)
    }

    static let globalIndexLimit: Int = 20
    static let localIndexLimit: Int = 5
    private static let updatable: [String] = [
        "BillingMode", "ProvisionedThroughput", "OnDemandThroughput", "WarmThroughput", "DeletionProtectionEnabled",
        "TableClass", "StreamSpecification", "SSESpecification",
    ]

    /// Reads the parameters of `CreateTable` that a restored table has too: all but the stream.
    static func definition(_ given: Parameters) throws(TableError) -> Table {
        let name: String = try given.tableName()
        try Refusals.check(given)
        let reader: SchemaReader = try SchemaReader(given.required("AttributeDefinitions"))
        var schema: TableSchema = TableSchema(name: name, key: try reader.key(given))
        var settings: TableSettings = TableSettings()
        try settings.update(given)
        if let tags = given["Tags"] { try TagCalls.add(TagCalls.tags(tags), to: &settings) }
        for (member, isGlobal) in IndexSchema.lists {
            for entry in try given[member]?.list(1...(isGlobal ? globalIndexLimit : localIndexLimit)) ?? [] {
                let members: Parameters = try entry.members()
                let index: IndexSchema = try reader.index(members, isGlobal: isGlobal)
                schema.indexes.append(index)
                if isGlobal { try settings[index: index.name].update(members) }
            }
        }
        try reader.check(schema)
        try settings.checkBilling()
        return Table(schema, settings: settings.packed)
    }

    static func create(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        var table: Table = try definition(given)
        try TableEncryption.check(given, from: origin)
        try StreamSpecification(in: given)?.apply(to: &table.schema)
        let name: String = table.schema.name
        let request: TableRequest = .edit(name) { [table] old throws(TableError) in
            guard let old else { return table }
            throw TableError(.inUse, "Table \(old.occupation): \(name)")
        }
        return Translation(DynamoCall.Access(table: name, writes: true), request) { table, _, json in
            try TableDescription(table, sizes: [], for: origin).write(as: "TableDescription", to: &json)
        }
    }

    static func describe(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        Translation(describing: try given.tableName(), withSizes: true) { table, sizes, json in
            try TableDescription(table, sizes: sizes, for: origin).write(as: "Table", to: &json)
        }
    }

    static func delete(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let name = try given.tableName()
        let edit = Translation.edit(of: name) { table, settings throws(TableError) in
            guard !settings.isProtected else {
                throw .validation(
                    "Resource cannot be deleted as it is currently protected against deletion. "
                        + "Disable deletion protection first.")
            }
            table.isDeleting = true
        }
        let access = DynamoCall.Access(table: name, writes: true)
        var translation = Translation(access, .edit(name, edit)) { table, sizes, json in
            try TableDescription(table, sizes: sizes, for: origin).write(as: "TableDescription", to: &json)
        }
        translation.backupCall = TableBackupCall(describingTableOf: .deleteTable(name, edit), from: origin)
        return translation
    }

    static func list(_ given: Parameters, from _: DynamoCall.Origin) throws(TableError) -> Translation {
        let start: String = try given["ExclusiveStartTableName"]?.resourceName() ?? ""
        let limit: Int = try given["Limit"]?.integer(1...100) ?? 100
        return Translation(request: .list) { answer, json in
            guard case .names(let all) = answer else { throw Translation.mismatch }
            let names: [String] = all.filter { $0 > start }
            json.list("TableNames", names.prefix(limit)) { $0.write(string: $1.utf8) }
            if names.count > limit { json.write("LastEvaluatedTableName", names[limit - 1]) }
        }
    }

    static func update(_ given: Parameters, from origin: DynamoCall.Origin) throws(TableError) -> Translation {
        let name: String = try given.tableName()
        try Refusals.check(given)
        try TableEncryption.check(given, from: origin)
        // The edit reads the settings again, on the engine's thread.
        guard given.json.readableBytes <= 256 << 10 else { throw .validation("UpdateTable can have at most 256 KB") }
        let reader: SchemaReader = try SchemaReader(given["AttributeDefinitions"])
        let updates: [IndexUpdate] = try indexUpdates(given["GlobalSecondaryIndexUpdates"], reader)
        guard !updates.isEmpty || updatable.contains(where: { given[$0] != nil }) else {
            throw .validation(
                "UpdateTable needs at least one of GlobalSecondaryIndexUpdates, \(updatable.joined(separator: ", "))")
        }
        let stream = try StreamSpecification(in: given)
        var translation = Translation(editing: name) { table, settings throws(TableError) in
            let before = settings
            let former: [KeyAttribute] = table.schema.keyAttributes
            try settings.update(given)
            try stream?.apply(to: &table.schema)
            for update in updates { try apply(update, to: &table.schema.indexes, &settings) }
            try reader.check(table.schema, former: former)
            try settings.checkBilling()
            guard given["ProvisionedThroughput"] != nil, settings == before else { return }
            throw .validation(
                "The provisioned throughput for the table will not change. The requested value equals the current value."
            )
        } reply: { table, sizes, json in
            try TableDescription(table, sizes: sizes, for: origin).write(as: "TableDescription", to: &json)
        }
        translation.needsSizes = true
        return translation
    }

    private static func indexUpdates(_ list: Parameter?, _ reader: SchemaReader) throws(TableError) -> [IndexUpdate] {
        enum Verb { case create, update, delete }
        var (updates, names, structuralCount): ([IndexUpdate], Set<String>, Int) = ([], [], 0)
        for entry in try list?.list(0...globalIndexLimit + 1) ?? [] {
            let (verb, given): (Verb, Parameters) = try entry.members().one(
                of: ["Create": .create, "Update": .update, "Delete": .delete], in: "A GlobalSecondaryIndexUpdate")
            let name: String = try given.required("IndexName").resourceName()
            guard names.insert(name).inserted else {
                throw .parameter("Only one global secondary index update per index is allowed. Index: \(name)")
            }
            switch verb {
            case .create: updates.append(.create(try reader.index(given, isGlobal: true), given))
            case .update: updates.append(.update(name, given))
            case .delete: updates.append(.delete(name))
            }
            if verb != .update { structuralCount += 1 }
        }
        guard structuralCount > 1 else { return updates }
        throw TableError(.limitExceeded, "Only 1 online index can be created or deleted simultaneously per table")
    }

    private static func apply(_ update: IndexUpdate, to indexes: inout [IndexSchema], _ settings: inout TableSettings)
        throws(TableError)
    {
        func place(of name: String) throws(TableError) -> Int {
            if let place = indexes.firstIndex(where: { $0.isGlobal && $0.name == name }) { return place }
            throw TableError(.notFound, "Requested resource not found: Global secondary index: \(name) not found")
        }
        switch update {
        case .create(let index, let given):
            guard !indexes.contains(where: { $0.name == index.name }) else {
                throw .validation("Attempting to create an index which already exists: \(index.name)")
            }
            guard indexes.count(where: \.isGlobal) < globalIndexLimit else {
                throw TableError(.limitExceeded, "The table has its limit of \(globalIndexLimit) global indexes")
            }
            indexes.append(index)
            try settings[index: index.name].update(given)
        case .update(let name, let given):
            _ = try place(of: name)
            try settings[index: name].update(given)
        case .delete(let name):
            indexes.remove(at: try place(of: name))
            settings.throughputs.removeAll { $0.index == name }
        }
    }
}
