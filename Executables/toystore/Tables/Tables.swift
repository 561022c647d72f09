import ArgumentParser
import ProcessOutput
import StateMachines

/// Lists the tables.
struct Tables: Verb {
    static let configuration: CommandConfiguration = CommandConfiguration(
        abstract: "List the tables of DynamoDB's interface.", usage: "toystore tables [<options>]",
        discussion: "The size of a large table is an estimate. A token sees only the tables that it may read or write.")

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    private struct Index: Encodable {
        let name: String
        let global: Bool
        let keys: [String]
        /// The share of the items that it has, from 0 to 1. Absent once it is built.
        let backfillProgress: Double?

        init(_ index: JSONSlice, isGlobal: Bool) {
            (name, global, keys) = (index["IndexName"]?.string ?? "", isGlobal, TableDefinition.keyNames(of: index))
            backfillProgress = index["BackfillProgress"].flatMap { Double($0.description) }.map { min(max($0, 0), 1) }
        }

        var text: String {
            name + (backfillProgress.map { " (\(Quantity.percent(Int($0 * 1000), of: 1000)) built)" } ?? "")
        }
    }

    private struct Row: Encodable {
        let name: String
        let keys: [String]
        /// Absent if some shards have not answered.
        let items: UInt64?
        let bytes: UInt64?
        /// What is kept for retries. Also absent while a member runs release 0.5.
        let receiptBytes: UInt64?
        /// The same for all tables. Absent at a node of release 0.5.
        let shards: Int?
        let indexes: [Index]
        /// The attribute of the time to live. Absent if that is off.
        let ttl: String?
        let restoreIsIncomplete: Bool

        init(_ name: String, _ definition: TableDefinition) {
            func number(_ name: String) -> UInt64? { definition.table[name].flatMap { UInt64($0.description) } }
            (self.name, keys, items, bytes) = (name, definition.keyNames, number("ItemCount"), number("TableSizeBytes"))
            receiptBytes = number("ReceiptBytes")
            shards = number("ShardCount").map { Int(clamping: $0) }
            indexes = ["Local", "Global"].flatMap { kind -> [Index] in
                definition.table[kind + "SecondaryIndexes"]?.elements.map { Index($0, isGlobal: kind == "Global") }
                    ?? []
            }
            (ttl, restoreIsIncomplete) = (definition.expiryAttribute?.string, definition.isIncomplete)
        }

        var cells: [String] {
            // The name of an attribute may have control characters.
            func shown(_ attribute: String) -> String {
                attribute.allSatisfy { $0.isLetter || $0.isNumber || "._-#".contains($0) }
                    ? attribute : Key(bytes: ByteBuffer(string: attribute)).quoted
            }
            return [
                name, keys.map(shown).joined(separator: ", "), items.map { Quantity.count($0) } ?? "?",
                bytes.map { Quantity.bytes($0) } ?? "?", receiptBytes.map { Quantity.bytes($0) } ?? "?",
                ttl.map(shown) ?? "-",
                indexes.isEmpty ? "-" : indexes.map(\.text).joined(separator: ", "),
            ]
        }
    }

    func run(on console: Console) async throws(CommandFailure) {
        let rows: [Row] = try await cluster.withMembers(on: console, to: "list the tables") { links in
            var rows: [Row] = []
            for table in try await TableClient(links).tables() {
                if let definition = try await table.definition() { rows.append(Row(table.name, definition)) }
            }
            return rows
        }
        guard !cluster.json else { return try console.write(["tables": rows].json) }
        guard !rows.isEmpty else { return try console.write("there are no tables\n") }
        var table: Table = Table(columns: [.left, .left, .right, .right, .right, .left, .left])
        table.add(
            header: ["NAME", "KEYS", "ITEMS", "SIZE", "RECEIPTS", "TTL", "INDEXES"],
            optional: ["RECEIPTS", "TTL", "KEYS"])
        for row in rows { table.add(row.cells) }
        let notes: [String] = rows.filter(\.restoreIsIncomplete).map { "the restore of \($0.name) is incomplete\n" }
        let shards = UsageReport.line(forShards: rows[0].shards)
        try console.write(table.text(for: console.screen) + shards + notes.joined())
    }
}
