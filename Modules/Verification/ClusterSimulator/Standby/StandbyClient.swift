import Causality
import Coordinator
import Histories
import IdealComponents
import RedisCommands
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// Reads and writes a ``StandbyCluster`` without faults. It is behind the gate, so it can read a standby too.
struct StandbyClient {
    /// The program that returns the key and the value of each row of a group.
    static let readRows: ByteBuffer = ByteBuffer(string: "all rows")

    let cluster: StandbyCluster

    func readAll() throws(Violation) -> SiteFacts {
        var facts = SiteFacts()
        if case .names(let names) = try perform(.list) {
            for name in names { try read(table: name, into: &facts) }
        }
        for (number, group) in SiteData.databases.enumerated() {
            let output = try perform(GroupRequest(program: Self.readRows, isRead: true), on: group)
            for row in (try? [[ByteBuffer]](packed: output)) ?? [] {
                facts.add(row: row[0], row[1], ofDatabase: number)
            }
        }
        for key in SiteData.keyNames { facts.add(try read(key), of: key) }
        return facts
    }

    func countShardRows() throws(Violation) -> Int {
        var count = 0
        for shard in 0..<cluster.tables.limits.shardCount {
            _ = try perform(GroupRequest(program: ByteBuffer(), isRead: true), on: TableGroup.shard(shard).name)
            count += cluster.tables.censuses.last?.rows ?? 0
        }
        return count
    }

    func put(_ item: Item, into table: String) throws(Violation) {
        let address = ItemAddress(table: 0, key: item.name.address.key)
        let answer = try perform(
            .perform(tables: [table]) { _ in [.write([(address, ItemChange(.put, item))], name: nil)] })
        guard case .success(.written) = TableOutcome.success(answer).firstResult else { throw failure("a put", answer) }
    }

    func perform(_ command: String, in database: Int) throws(Violation) -> Reply? {
        let request = GroupRequest(program: SiteData.program(command, in: database))
        let output = try perform(request, on: SiteData.databases[database])
        return try? StepOutput.all(in: output).first?.reply
    }

    func read(_ key: ByteBuffer) throws(Violation) -> Object {
        switch cluster.scripted.ask(.get(GetRequest(key: key, options: RequestOptions(sloppy: false))), of: anyHost()) {
        case .found(let object): return object
        case .absent: return Object()
        case let response: throw failure("a read of \(String(buffer: key))", response)
        }
    }

    /// Replaces all that a read of a key finds.
    func replace(_ key: ByteBuffer, by content: Sibling.Content) throws(Violation) {
        let put = PutRequest(
            key: key, content: content, seeing: .seen(try read(key).context), options: RequestOptions(sloppy: false))
        let response = cluster.scripted.ask(.put(put), of: anyHost())
        guard case .written = response else { throw failure("a write of \(String(buffer: key))", response) }
    }

    private func read(table name: String, into facts: inout SiteFacts) throws(Violation) {
        guard case .table(let table, _) = try perform(.describe(name, withSizes: false)) else { return }
        facts.add(table, items: try scan(table.schema, index: nil))
        for (place, index) in table.schema.indexes.enumerated() {
            facts.add(try scan(table.schema, index: place), of: table.schema, index: index)
        }
    }

    private func scan(_ schema: TableSchema, index: Int?) throws(Violation) -> [Item] {
        var request = PageRequest(table: 0, .segment(0, of: 1))
        request.index = index
        let plan: TableRequest.Plan = { [request] tables throws(TableError) in
            // The node may have cached an earlier schema, without this index.
            guard tables[0].schema == schema else { throw .validation("The schema has changed") }
            return [.page(request)]
        }
        let answer = try perform(.perform(tables: [schema.name], plan))
        guard case .success(.page(let rows, false)) = TableOutcome.success(answer).firstResult else {
            throw failure("a scan of \(schema.name)", answer)
        }
        return rows.map(Item.init(row:))
    }

    private func perform(_ request: TableRequest) throws(Violation) -> TableAnswer {
        let outcome = try cluster.result(of: "a request for a table") { cluster.tables.send(request, then: $0) }
        guard case .success(let answer) = outcome else { throw failure("\(request)", outcome) }
        return answer
    }

    private func perform(_ request: GroupRequest, on group: ByteBuffer) throws(Violation) -> ByteBuffer {
        let what = "a program for \(String(buffer: group))"
        let outcome = try cluster.result(of: what) { cluster.perform(request, on: group, at: anyHost(), then: $0) }
        guard case .done(let output) = outcome else { throw failure(what, outcome) }
        return output
    }

    private func anyHost() -> Int { Int(cluster.generator.below(UInt64(cluster.world.hosts.count))) }

    private func failure(_ what: String, _ outcome: some Any) -> Violation {
        Violation(.standbysTakeOver, "after the faults, \(what) ends with \(outcome)")
    }
}
