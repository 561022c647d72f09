import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

/// Node 0 of each shop has created the first table, and node 1 has another setting.
@Suite struct ShardingTests {
    private let keys: [String] = (0..<20).map { "k\($0)" }

    /// Creates a table at node 1, and returns its number of shards.
    private func create(_ name: String, in shop: Shop) throws -> Int? {
        let request = TableRequest.edit(name) { _ in Table(TableSchema(name: name, key: Shop.key)) }
        guard case .table(let table, _) = try shop.tables.perform(request, at: 1).get() else { return nil }
        return table.shardCount
    }

    private func recover(_ group: TableGroup, _ work: RecoveryRequest.Work, in shop: Shop) throws -> Int? {
        let request = TableRequest.recover(RecoveryRequest(group: group, work: work))
        guard case .recovery(let report) = try shop.tables.perform(request, at: 1).get() else { return nil }
        return report.shardCount
    }

    @Test(arguments: [4, 64, 256]) func `the number outlasts all tables, and a node says so once`(count: Int) throws {
        let shop = Shop(shards: count, secondSetting: 2)
        #expect(shop.write(keys.map { put("p=\($0) c=\($0)x") }, at: 1) == "written")
        #expect(try !shop.get(keys).contains(nil))
        _ = try shop.tables.perform(.change { $0.isDeleting = true }, at: 1).get()
        #expect(try shop.census()[.item] == nil)
        #expect(try create("u", in: shop) == count)
        #expect(shop.tables.overruledSettings == [2])
    }

    @Test func `a draft gets the number of the tables`() throws {
        let table = Table(TableSchema(name: "u", key: Shop.key))
        let step = ChangeDraft(name: DraftName(table: "u", id: 1), change: .begin(table), leastVersion: 0)
        let excerpt = try Shop(shards: 8).run(in: .catalogue, step.run)
        #expect(excerpt.tables.map(\.shardCount) == [8])
    }

    @Test func `a first draft fixes the number, also the one that the state does not name`() throws {
        let shop = Shop(secondSetting: 2)
        shop.tables.groups = [:]
        try shop.draft(.begin(Table(TableSchema(name: "t", key: Shop.key))))
        #expect(try create("u", in: shop) == 64)
    }

    @Test func `a token finds its receipt at a node with another setting`() {
        let shop = Shop(shards: 256, secondSetting: 1)
        let results = [0, 1].map { shop.write([put("p=a")], name: .token(content: 1), at: $0) }
        #expect(results == ["written", "repeated"])
    }

    @Test func `a transaction whose entries are too large for the only shard ends with its first step`() throws {
        let node = FaultyNode(shards: 1)
        node.shop.edit { table in
            table.schema.indexes = (0..<16).map {
                IndexSchema(name: "c\($0)", key: Shop.index.key, isGlobal: true, projected: nil)
            }
        }
        let result = try node.perform(.write((0..<10).map { ItemChange(.put, largeItem("p=k\($0) c=red")) }))
        #expect(result == "notApplied")
        #expect(node.sent(.prepare).count == 1)
    }

    @Test func `a catalogue that has lost its state takes the number from a table`() throws {
        let shop = Shop(shards: 8, secondSetting: 2)
        _ = try shop.run(in: .catalogue) { try $0.rows.remove(RowKeys.key(.state)) }
        _ = try recover(.catalogue, .rebuildIndexes, in: shop)
        #expect(try create("u", in: shop) == 8)
    }

    @Test func `the recovery of a lost catalogue reaches the shards of its earlier number`() throws {
        let shop = Shop(shards: 8, secondSetting: 2)
        shop.write(keys.map { put("p=\($0)") })
        try shop.run(in: .catalogue) { try $0.rows.beginDraft(as: 1) }
        _ = try recover(.catalogue, .goBack(draft: 1), in: shop)
        #expect(try recover(.catalogue, .search(from: ByteBuffer(), .all), in: shop) == 8)
        for shard in 0..<8 { _ = try recover(.shard(shard), .search(from: ByteBuffer(), .all), in: shop) }
        #expect(try shop.census()[.item] == nil)
        #expect(shop.write([put("p=a")]) == "notFound")
        #expect(try create("u", in: shop) == 2)
    }

    @Test func `a cached table is not used with one of another number after the catalogue has gone back`() throws {
        let shop = Shop(shards: 8, secondSetting: 2)
        shop.tables.groups[TableGroup.catalogue.name] = nil
        #expect(try create("u", in: shop) == 2)
        _ = shop.tables.perform(.describe("u", withSizes: false))
        let outcome = shop.tables.perform(.perform(tables: ["t", "u"]) { _ in [.get([address("a")])] })
        #expect(throws: Catalogue.mixedShardings) { try outcome.get() }
    }

    @Test(arguments: [0, 3, 512]) func `a stored number has to be a power of two up to 256`(count: Int) {
        #expect(throws: DecodingFailure.self) { try Sharding(packed: count.packed) }
    }
}
