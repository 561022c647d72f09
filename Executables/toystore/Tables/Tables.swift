import ArgumentParser
import CommandSupport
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
        /// What is kept for retries.
        let receiptBytes: UInt64?
        /// The same for all tables.
        let shards: Int?
        let indexes: [Index]
        /// The attribute of the time to live. Absent if that is off.
        let ttl: String?
        let restoreIsIncomplete: Bool
        /// Absent if it has none.
        let streams: [StreamReport]?

        init(_ name: String, _ definition: TableDefinition, streams: [StreamReport]?) {
            self.streams = streams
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

        func cells(withStreams: Bool) -> [String] {
            // The name of an attribute may have control characters.
            func shown(_ attribute: String) -> String {
                attribute.allSatisfy { $0.isLetter || $0.isNumber || "._-#".contains($0) }
                    ? attribute : Key(bytes: ByteBuffer(string: attribute)).quoted
            }
            let sizes: [String] = [
                name, keys.map(shown).joined(separator: ", "), items.map { Quantity.count($0) } ?? "?",
                bytes.map { Quantity.bytes($0) } ?? "?", receiptBytes.map { Quantity.bytes($0) } ?? "?",
            ]
            let streamed: [String] = withStreams ? (streams ?? []).sizeCells : []
            let rest: [String] = [
                ttl.map(shown) ?? "-", indexes.isEmpty ? "-" : indexes.map(\.text).joined(separator: ", "),
            ]
            return sizes + streamed + rest
        }
    }

    private struct Listing: Encodable {
        var tables: [Row] = []
        /// Absent if there are none.
        var streamsOfDeletedTables: [StreamReport]?

        init(through links: MemberLinks) async throws {
            let all = try await StreamReport.all(through: links)
            var streams = Dictionary(grouping: all, by: \.table)
            for table in try await TableClient(links).tables() {
                guard let definition = try await table.definition() else { continue }
                tables.append(Row(table.name, definition, streams: streams.removeValue(forKey: table.name)))
            }
            if !streams.isEmpty { streamsOfDeletedTables = all.filter { streams[$0.table] != nil } }
        }

        func text(for screen: Screen) -> String {
            let deleted: String =
                streamsOfDeletedTables.map {
                    "The streams of deleted tables have \($0.sizeCells[1]): see toystore streams.\n"
                } ?? ""
            guard !tables.isEmpty else { return "there are no tables\n" + deleted }
            let hasStreams = tables.contains { $0.streams != nil }
            let sizes: [String] = ["ITEMS", "SIZE", "RECEIPTS"] + (hasStreams ? ["RECORDS", "STREAMS", "OUTBOX"] : [])
            var table = Table(columns: [.left, .left] + Array(repeating: .right, count: sizes.count) + [.left, .left])
            table.add(
                header: ["NAME", "SCHEMA"] + sizes + ["TTL", "INDEXES"],
                optional: ["RECEIPTS", "RECORDS", "OUTBOX", "TTL", "SCHEMA"])
            for row in tables { table.add(row.cells(withStreams: hasStreams)) }
            let notes: [String] = tables.filter(\.restoreIsIncomplete).map {
                "the restore of \($0.name) is incomplete\n"
            }
            return table.text(for: screen) + UsageReport.line(forShards: tables[0].shards) + deleted + notes.joined()
        }
    }

    func run(on console: Console) async throws(CommandFailure) {
        let listing: Listing = try await cluster.withMembers(on: console, to: "list the tables") {
            try await Listing(through: $0)
        }
        try console.write(cluster.json ? listing.json : listing.text(for: console.screen))
    }
}
