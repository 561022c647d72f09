import GroupSnapshots
import IdealComponents
import RowGroups
import StateMachines
import TableEngine
import TableItems
import Testing

func bytes(_ text: String) -> ByteBuffer { ByteBuffer(string: text) }

extension Result where Failure == SnapshotFailure {
    var failureKind: SnapshotFailure.Kind? { if case .failure(let failure) = self { failure.kind } else { nil } }
}

/// A database, and the tables `a` and `b` with the key `p` and a global index on the balance `n`.
final class Bank {
    typealias Rows = [ByteBuffer: ByteBuffer]

    static let database = bytes("database")

    let scheduler: IdealScheduler
    let groups: IdealGroups
    let source: SnapshotSource
    let tableLimits: TableLimits

    init(seed: UInt64 = 1, shards: Int = 4, batchBytes: Int = 200) throws {
        var tableLimits = TableLimits()
        tableLimits.shardCount = shards
        self.tableLimits = tableLimits
        var limits = SnapshotLimits()
        limits.batchBytes = batchBytes
        limits.shardsInFlight = 3
        limits.attempts = 1000
        limits.firstPause = .milliseconds(1)
        limits.longestPause = .milliseconds(4)
        scheduler = IdealScheduler(seed: seed)
        groups = IdealGroups(on: scheduler, limits: tableLimits)
        // Forty ranges, with unwanted keys between them.
        let ranges = (10..<50).map { KeyRange(prefix: bytes("\($0)+")) }
        source = SnapshotSource(groups: groups, scheduler: scheduler, databaseRows: ranges, limits: limits)
        for name in ["a", "b"] { try perform(.edit(name) { _ in Bank.table(name) }) }
    }

    static func table(_ name: String) -> Table {
        let index = IndexSchema(
            name: "n", key: KeySchema(partition: KeyAttribute("n", .number)), isGlobal: true, projected: nil)
        return Table(TableSchema(name: name, key: KeySchema(partition: KeyAttribute("p", .string)), indexes: [index]))
    }

    static func key(of account: Int) -> Item { Item([Item.Attribute(bytes("p"), .string(bytes("\(account)")))]) }

    /// Returns a transaction that adds to accounts, or with `nil` deletes them. The odd ones are in `b`.
    static func adding(_ amounts: [(account: Int, amount: Int?)]) -> TableRequest {
        .perform(tables: ["a", "b"]) { tables throws(TableError) in
            var changes: [(item: ItemAddress, change: ItemChange)] = []
            for (account, amount) in amounts {
                var action = ItemChange.Action.delete
                if let amount {
                    let addition = Update.Action(.add, try Path(bytes("n")), .value(.number(Number(amount))))
                    action = .update(try Update([addition]))
                }
                let change = ItemChange(action, Bank.key(of: account))
                let key = try change.key(in: tables[account % 2].schema)
                changes.append((ItemAddress(table: account % 2, key: key), change))
            }
            return [.write(changes, name: nil)]
        }
    }

    static func balances(in rows: Rows) throws -> [Int] {
        try rows.values.compactMap { value -> Int? in
            guard case .number(let number)? = try Item(packed: value)["n"] else { return nil }
            return Int(number.description)
        }
    }

    @discardableResult
    func perform(_ request: TableRequest) throws -> TableAnswer { try groups.tables.perform(request).get() }

    func add(_ amount: Int?, to accounts: Range<Int>) throws { try perform(Self.adding(accounts.map { ($0, amount) })) }

    func set(_ key: String, to value: String?) throws {
        try groups.apply(ChangedRow(key: bytes(key), value: value.map(bytes)), to: Self.database)
    }

    func take(_ request: SnapshotRequest) -> Result<Snapshot, SnapshotFailure> {
        scheduler.result { source.take(request, then: $0) }
    }

    func point(after parent: Snapshot? = nil, term: UInt64 = 1) throws -> Snapshot {
        try take(.archive(databases: [Self.database], term: term, keeping: parent)).get()
    }

    func release(_ snapshot: Snapshot, keeping other: Snapshot? = nil) {
        source.release(snapshot, keeping: other) {}
        scheduler.run(for: .seconds(1))
    }

    func read<Answer>(_ snapshot: Snapshot, _ job: (SnapshotReader, @escaping SnapshotCompletion<Answer>) -> Void)
        -> Result<Answer, SnapshotFailure>
    {
        scheduler.result { job(SnapshotReader(of: snapshot, from: source), $0) }
    }

    func tables(in snapshot: Snapshot) throws -> [Table] { try read(snapshot) { $0.tables(then: $1) }.get() }

    func databaseRows(in snapshot: Snapshot, since earlier: Snapshot? = nil) throws -> [ChangedRow] {
        try all(in: snapshot) { $0.rows(ofDatabase: Self.database, since: earlier, from: $1, then: $2) }
    }

    /// Returns the items of all tables, whose keys differ.
    func items(in snapshot: Snapshot) throws -> Rows {
        var items: Rows = [:]
        for table in try tables(in: snapshot) {
            let rows = try all(in: snapshot) { $0.rows(of: table, from: $1, then: $2) }
            #expect(rows.allSatisfy { $0.value != nil })
            for row in rows { items[row.key] = row.value }
        }
        return items
    }

    func changes(in snapshot: Snapshot, since earlier: Snapshot, of names: [String] = ["a", "b"]) throws -> [ChangedRow]
    {
        let ids = try tables(in: snapshot).filter { names.contains($0.schema.name) }.map(\.schema.id)
        var rows: [ChangedRow] = []
        var cursor: TableChanges.Cursor?
        repeat {
            let batch = try read(snapshot) { $0.changes(ofTables: ids, since: earlier, from: cursor, then: $1) }.get()
            for table in batch.tables { expectOrder(of: table.rows) }
            rows += batch.tables.flatMap(\.rows)
            cursor = batch.next
        } while cursor != nil
        #expect(Set(rows.map(\.key)).count == rows.count)
        return rows
    }

    /// Returns the items of a snapshot, and expects them to be those of an earlier one with the changes.
    func items(in snapshot: Snapshot, following earlier: Snapshot) throws -> Rows {
        var followed = try items(in: earlier)
        for row in try changes(in: snapshot, since: earlier) { followed[row.key] = row.value }
        let whole = try items(in: snapshot)
        #expect(followed == whole)
        return whole
    }

    func all(
        in snapshot: Snapshot, _ job: (SnapshotReader, ByteBuffer, @escaping SnapshotCompletion<SnapshotRows>) -> Void
    ) throws -> [ChangedRow] {
        var rows: [ChangedRow] = []
        var cursor: ByteBuffer? = ByteBuffer()
        while let start = cursor {
            let batch = try read(snapshot) { job($0, start, $1) }.get()
            rows += batch.rows
            cursor = batch.next
        }
        expectOrder(of: rows)
        return rows
    }

    private func expectOrder(of rows: [ChangedRow]) {
        let isSorted = zip(rows, rows.dropFirst()).allSatisfy { $0.key.precedes($1.key) }
        #expect(isSorted)
    }
}
