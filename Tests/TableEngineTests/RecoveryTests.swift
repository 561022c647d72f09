import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct RecoveryTests {
    private let shop = Shop(shards: 1)

    /// Copies the rows of a group into its draft 1.
    private func keepState(of group: TableGroup) throws {
        let rows = try shop.rows(of: group)
        try shop.run(in: group) { context in
            try context.rows.beginDraft(as: 1)
            try context.rows.select(1)
            for row in rows { try context.rows.set(row.key, to: row.value) }
        }
    }

    private func recover(_ group: TableGroup, _ work: RecoveryRequest.Work) throws {
        _ = try shop.tables.perform(.recover(RecoveryRequest(group: group, work: work))).get()
    }

    private func version(of group: TableGroup) throws -> Int { try shop.run(in: group) { $0.state.version } }

    @Test func `a shard that goes back gets the current fence, and its tables new indexes`() throws {
        shop.write([put("p=a c=red t=1900000000")])
        try keepState(of: .shard(0))
        shop.write([put("p=b c=red")])
        let old = try shop.table()
        try recover(.shard(0), .goBack(draft: 1))
        #expect(try version(of: .shard(0)) == 1 && version(of: .catalogue) == 1)
        #expect(try Set(shop.table().building).subtracting(old.spaces).count == 2)
        #expect(try shop.census() == [.item: 1])
        shop.tables.wait(.seconds(5))
        #expect(try shop.table().building.isEmpty && shop.census() == [.item: 2, .expiry: 1])
    }

    @Test(arguments: [[TableGroup.shard(0)], [.catalogue], [.catalogue, .shard(0)]])
    func `the indexes are whole after a loss without gaps, whatever a node has cached`(behind: [TableGroup]) throws {
        shop.write([put("p=a c=red")])
        let earlier = shop.tables.groups
        for indexes in [[], [Shop.index], []] {
            _ = try shop.tables.perform(.change { $0.schema.indexes = indexes }, at: 1).get()
        }
        #expect(shop.write([put("p=a c=blue")], at: 1) == "written")
        for group in behind { shop.tables.groups[group.name] = earlier[group.name] }
        try recover(.shard(0), .search(from: ByteBuffer(), .all))
        try recover(.catalogue, .rebuildIndexes)
        #expect(try version(of: .shard(0)) == version(of: .catalogue))
        shop.tables.wait(.seconds(5))
        #expect(shop.write([put("p=b c=red")], at: 1) == "written")
        #expect(try shop.table().building.isEmpty)
        #expect(try shop.census()[.item] == (behind.contains(.catalogue) ? 4 : 2))
    }

    @Test func `a shard does not go back once it may have entries of the new indexes`() throws {
        try keepState(of: .shard(0))
        try shop.run { try $0.raiseVersion(to: 3) }
        let step = Mend(loss: .earlierState(draft: 1), version: 3, isOfCatalogue: false)
        let isDone = try shop.run { try step.run(in: $0) }
        #expect(!isDone)
    }

    @Test func `the rows of a table that is being restored are not orphans`() throws {
        _ = try shop.fill(["p=a"], as: "u")
        try recover(.shard(0), .search(from: ByteBuffer(), .all))
        #expect(try shop.census() == [.item: 1])
    }

    @Test func `a table that the catalogue has lost leaves the shards and the caches`() throws {
        shop.write([put("p=a c=red")], at: 1)
        try shop.run(in: .catalogue) { try $0.rows.beginDraft(as: 1) }
        try recover(.catalogue, .goBack(draft: 1))
        try recover(.shard(0), .search(from: ByteBuffer(), .nobody))
        #expect(try shop.census() == [.item: 2])
        try recover(.shard(0), .search(from: ByteBuffer(), .all))
        #expect(shop.write([put("p=b")], at: 1) == "notFound")
        #expect(try shop.census().isEmpty)
    }

    @Test func `only the tables that may have rows in a gap have to consent`() throws {
        func admits(_ range: KeyRange, _ consent: RecoveryRequest.Consent) throws -> Bool {
            let step = AdmitLoss(ranges: [range], consent: consent, leastVersion: 0)
            return try shop.run(in: .catalogue) { try step.run(in: $0).version != nil }
        }
        let items = RowKeys.all(.item, in: try shop.table().schema.id)
        #expect(try admits(RowKeys.all(.item, in: 7), .tables([])))
        #expect(try !admits(items, .tables(["u"])))
        #expect(try !admits(RowKeys.all(.record), .tables([])))
        #expect(try !admits(RowKeys.all(.receipt), .tables([])))
        #expect(try admits(items, .tables(["t"])))
    }

    @Test func `the rest of a shard comes in portions of a few pages, with each item once`() throws {
        let filling = String(repeating: "x", count: 40_000)
        for number in 0..<80 { shop.write([put("p=k\(number) v=\(filling)")]) }
        var rest: KeyRange? = RowKeys.all(.item, in: try shop.table().schema.id)
        var counts: [Int] = []
        while let range = rest {
            let step = ReadRest(read: .range(range, isReversed: false, limit: (.max, .max), itemsOf: nil))
            let answer = try shop.run { try step.run(in: $0) }
            counts.append(answer.rows.count)
            rest = answer.last.map { range.after($0, isReversed: false) }
        }
        #expect(counts.count > 1)
        #expect(counts.reduce(0, +) == 80)
    }
}
