import StateMachines
import TableEngine
import TableItems

/// The rules of the interface for a restored table, which also hold if it does not arrive as JSON.
package enum DraftRules {
    /// Returns the consent to replace an expected table, unless that has deletion protection.
    package static func consent(toReplace isExpected: @escaping @Sendable (Table) -> Bool) -> DraftRequest.Consent {
        { table throws(TableError) in
            guard isExpected(table) else { throw TableError(.inUse, "Table already exists: \(table.schema.name)") }
            if try TableSettings(of: table).isProtected { throw .validation("The table has deletion protection") }
        }
    }

    /// Throws unless a table is within the limits of `CreateTable`, and its settings can be read.
    package static func check(_ table: Table) throws(TableError) {
        let schema = table.schema
        _ = try Parameter(ByteBuffer(), named: "TableName").checked(schema.name)
        let globalCount = schema.indexes.count(where: \.isGlobal)
        guard globalCount <= TableCalls.globalIndexLimit,
            schema.indexes.count - globalCount <= TableCalls.localIndexLimit
        else { throw .validation("The table \(schema.name) has too many indexes") }
        try check(schema.key, attributeLimit: 1)
        for index in schema.indexes {
            _ = try Parameter(ByteBuffer(), named: "IndexName").checked(index.name)
            try check(index.key, attributeLimit: index.isGlobal ? KeySchema.attributeLimit : 1)
            try check(attributes: index.projected ?? [])
        }
        if let expiry = schema.expiry { try check(attributes: [expiry.attribute]) }
        try SchemaReader(nil).check(schema)
        _ = try TableSettings(of: table)
    }

    private static func check(_ key: KeySchema, attributeLimit limit: Int) throws(TableError) {
        let spellings: Set<ByteBuffer> = Set(key.names.map { ByteBuffer(string: $0) })
        guard max(key.partition.count, key.sort.count) <= limit, spellings.count == key.names.count else {
            throw .validation("Invalid KeySchema: It has too many attributes, or one of them twice")
        }
        try check(attributes: key.names)
    }

    private static func check(attributes names: [String]) throws(TableError) {
        guard names.allSatisfy({ (1...255).contains($0.utf8.count) }) else {
            throw .validation("The name of an attribute in a schema must have 1 to 255 bytes")
        }
    }
}
