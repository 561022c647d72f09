import Histories
import IdealComponents
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// The checks of tables after the faults have ended.
struct TableAudit {
    let clients: TableClients
    /// Runs for some nanoseconds, or until a condition holds.
    let run: (Int64, () -> Bool) throws(Violation) -> Void

    private var nodes: TableNodes { clients.nodes }
    private var second: Int64 { FaultInjector.second }

    /// Checks that each request of the stopped clients ends.
    func awaitOutcomes() throws(Violation) {
        nodes.clockError.own = 0
        try run(15 * second) { false }
        try run(45 * second) { !nodes.hasPendingRequest }
        guard !nodes.hasPendingRequest else { throw Violation(.answeredInTime, "a request for a table has no outcome") }
    }

    /// Lets the upkeep end its work, and compares the tables with the histories, the indexes and the shards.
    func check() throws(Violation) {
        let names: [String] = ItemName.tables + [TableAdministrator.passing, TableRestorer.table]
        try run(30 * second) { false }
        for name in names {
            _ = try complete(
                TableAdministrator.edit(name) { $0.schema.expiry = $0.schema.expiry ?? ExpirySchema(attribute: "t") })
        }
        let tables: [Table] = try names.map(awaitIndexes)
        for _ in 0..<3 {
            nodes.clockError.common += nodes.limits.receiptAge + 60_000
            try run(10 * second) { false }
        }
        if case .names(let listed) = try complete(.list), let name = listed.first(where: { !names.contains($0) }) {
            throw Violation(.tablesLeaveNothing, "the deleted table \(name) stays")
        }
        // Before the reads, which would resolve the intents that they meet.
        let stored: Int = try countRows()
        var expected: Int = 0
        for (number, table) in tables.enumerated() { expected += try check(table, number: number) }
        try clients.judge(before: .max)
        guard stored == expected else {
            throw Violation(.tablesLeaveNothing, "the shards have \(stored) rows, and not \(expected)")
        }
    }

    private func awaitIndexes(of name: String) throws(Violation) -> Table {
        for _ in 0..<60 {
            if case .table(let table, _) = try complete(.describe(name, withSizes: false)), table.building.isEmpty {
                return table
            }
            try run(5 * second) { false }
        }
        throw Violation(.indexesEqualTables, "an index of \(name) is never complete")
    }

    /// Reads a table and its indexes, and returns the number of their rows.
    private func check(_ table: Table, number: Int) throws(Violation) -> Int {
        let (began, schema): (Int64, TableSchema) = (nodes.cluster.now, table.schema)
        let items: [Item] = try scan(schema, index: nil)
        guard !items.contains(where: { ModelItem($0).isDoomed }) else {
            throw Violation(.tablesLeaveNothing, "\(schema.name) keeps an item that has expired")
        }
        let byName: [ItemName: ModelItem] = Dictionary(items.map { ($0.name, ModelItem($0)) }) { first, _ in first }
        for round in clients.histories.indices {
            let own: [ItemName] = ItemName.places.map { ItemName(round: round, place: $0) }.filter {
                $0.table == number
            }
            if !own.isEmpty { clients.note(own.map { .equals($0.place, byName[$0]) }, in: round, since: began) }
        }
        var count: Int = items.count + items.count { $0["t"] != nil }
        for (place, index) in schema.indexes.enumerated() {
            let expected: [Item] = items.filter { ModelItem($0).colour != nil }.map {
                index.isGlobal ? $0 : $0.keeping(["p", "s", "c"])
            }
            guard try scan(schema, index: place) == expected else {
                throw Violation(.indexesEqualTables, "the index \(index.name) differs from the table \(schema.name)")
            }
            count += expected.count
        }
        return count
    }

    /// Scans three segments in pages, and returns the items in the order of their names.
    func scan(_ schema: TableSchema, index: Int?) throws(Violation) -> [Item] {
        var items: [Item] = []
        for segment in 0..<3 {
            var request: PageRequest = PageRequest(table: 0, .segment(segment, of: 3))
            (request.index, request.limit) = (index, 7)
            repeat {
                let plan: TableRequest.Plan = { [request] tables throws(TableError) in
                    // The node may have cached an earlier schema, without this index. It then looks the table up.
                    guard tables[0].schema == schema else { throw .validation("The schema has changed") }
                    return [.page(request)]
                }
                let answer: TableAnswer = try complete(.perform(tables: [schema.name], plan))
                guard case .success(.page(let rows, let isCut)) = TableOutcome.success(answer).firstResult else {
                    throw Violation(.goodput, "a scan fails after the faults: \(answer)")
                }
                items += rows.map(Item.init(row:))
                request.after = items.last.flatMap { last in
                    isCut ? (last.name.address.key, index.flatMap { schema.indexes[$0].key.key(of: last) }) : nil
                }
            } while request.after != nil
        }
        return items.sorted { ($0.name.round, $0.name.place) < ($1.name.round, $1.name.place) }
    }

    /// Returns the number of items and entries, and checks that the shards have nothing else.
    private func countRows() throws(Violation) -> Int {
        var count: Int = 0
        for shard in 0..<nodes.limits.shardCount {
            let census = try census(of: .shard(shard))
            guard census.intents + census.records + census.receipts == 0 else {
                throw Violation(.tablesLeaveNothing, "shard \(shard) ends with \(census)")
            }
            count += census.rows
        }
        return count
    }

    func census(of group: TableGroup) throws(Violation) -> ShardCensus {
        var outcome: GroupOutcome?
        let request: GroupRequest = GroupRequest(program: ByteBuffer(), isRead: true)
        nodes.cluster.perform(request, on: group.name, at: nodes.cluster.tableNodes[0]) {
            outcome = $0
        }
        try run(10 * second) { outcome != nil }
        guard case .done(let output) = outcome, let census = try? nodes.censuses[Int(packed: output)] else {
            throw Violation(.goodput, "\(group) cannot be read after the faults")
        }
        return census
    }

    func complete(_ request: TableRequest) throws(Violation) -> TableAnswer {
        var outcome: TableOutcome?
        nodes.send(request) { outcome = $0 }
        try run(30 * second) { outcome != nil }
        guard case .success(let answer) = outcome else {
            throw Violation(.goodput, "a request for a table fails after the faults: \(String(describing: outcome))")
        }
        return answer
    }
}
