import JSONText
import TableEngine
import TableItems

/// The capacity that DynamoDB would take for a request. It is reported, and limits nothing.
struct Usage: Sendable {
    private enum Detail {
        case nothing, total, indexes
    }

    private let detail: Detail
    private let namesCollections: Bool
    /// By the IDs of tables and indexes.
    private var units: [UInt64: Double] = [:]

    init(_ given: Parameters) throws(TableError) {
        detail =
            try given["ReturnConsumedCapacity"]?.choice(["INDEXES": .indexes, "TOTAL": .total, "NONE": .nothing])
            ?? .nothing
        namesCollections = try given["ReturnItemCollectionMetrics"]?.choice(["SIZE": true, "NONE": false]) ?? false
    }

    var isWanted: Bool { detail != .nothing }

    /// Returns the units for each 4 KB of a read outside of transactions.
    static func readRate(_ given: Parameters) throws(TableError) -> Double {
        try given["ConsistentRead"]?.flag() == true ? 1 : 0.5
    }

    mutating func read(_ byteCount: Int, from id: UInt64, rate: Double) {
        if isWanted { units[id, default: 0] += Double(max(1, (byteCount + 4095) / 4096)) * rate }
    }

    mutating func add(_ report: ChangeReport, in table: Table, rate: Double = 1) {
        guard isWanted else { return }
        units[table.schema.id, default: 0] += Double(report.units) * rate
        for index in report.indexUnits { units[index.id, default: 0] += Double(index.units) }
    }

    /// Writes the usage of a request for one table, with the item that it has written, if any.
    func write(for table: Table, written item: Item? = nil, to json: inout JSONWriter) {
        if isWanted { json.object("ConsumedCapacity") { write(table.schema, alsoAs: nil, to: &$0) } }
        guard let item, hasCollections(table) else { return }
        json.object("ItemCollectionMetrics") { writeCollection(of: item, in: table, to: &$0) }
    }

    /// Writes the usage of a batch, or of a transaction, which also gives its units under a second name.
    func write(for tables: [Table], written: [ItemWrite] = [], alsoAs name: String? = nil, to json: inout JSONWriter) {
        if isWanted { json.objects("ConsumedCapacity", tables) { write($1.schema, alsoAs: name, to: &$0) } }
        guard tables.contains(where: hasCollections) else { return }
        json.object("ItemCollectionMetrics") { json in
            for (place, table) in tables.enumerated() where hasCollections(table) {
                json.objects(table.schema.name, written.filter { $0.table == place && !$0.change.isCheck }) {
                    writeCollection(of: $1.change.attributes, in: table, to: &$0)
                }
            }
        }
    }

    private func hasCollections(_ table: Table) -> Bool {
        namesCollections && table.schema.indexes.contains { !$0.isGlobal }
    }

    /// Leaves out the size of the collection, which nothing counts or limits.
    private func writeCollection(of item: Item, in table: Table, to json: inout JSONWriter) {
        json.write("ItemCollectionKey", item.keeping(table.schema.key.partition.map(\.name)))
    }

    private func write(_ schema: TableSchema, alsoAs name: String?, to json: inout JSONWriter) {
        func writeSum(_ ids: [UInt64], to json: inout JSONWriter) {
            let sum: Double = ids.reduce(0) { $0 + units[$1, default: 0] }
            json.write("CapacityUnits", literal: sum)
            if let name { json.write(name, literal: sum) }
        }
        json.write("TableName", schema.name)
        writeSum([schema.id] + schema.indexes.map(\.id), to: &json)
        guard detail == .indexes else { return }
        json.object("Table") { writeSum([schema.id], to: &$0) }
        for (member, isGlobal) in IndexSchema.lists {
            let used: [IndexSchema] = schema.indexes.filter { $0.isGlobal == isGlobal && units[$0.id] != nil }
            guard !used.isEmpty else { continue }
            json.object(member) { json in
                for index in used { json.object(index.name) { writeSum([index.id], to: &$0) } }
            }
        }
    }
}
