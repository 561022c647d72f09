import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct StandbyTests {
    private let shop = Shop(shards: 4)

    private func key(_ name: String) -> ByteBuffer {
        RowKeys.rest(of: RowKeys.row(ItemKey(partition: bytes(name)), in: 0), afterNumbers: 1)
    }

    /// Returns the request that gives some keys their items, or removes those that have none.
    private func change(_ names: [String], to items: [String: Item], at pass: UInt64) throws -> StandbyRequest {
        let changes: [StandbyRequest.Change] = names.map { (key: key($0), value: items[$0]?.packed) }
        return .change(try shop.table().definition, changes.sorted { $0.key.precedes($1.key) }, pass: pass)
    }

    /// Returns `nil` if the request fails.
    private func perform(_ request: StandbyRequest, at node: Int = 0) -> StandbyAnswer? {
        guard case .success(.standby(let answer)) = shop.tables.perform(.standby(request), at: node) else { return nil }
        return answer
    }

    private func draft(_ request: DraftRequest, at pass: UInt64) -> DraftAnswer? {
        let outcome = shop.tables.perform(.standby(.draft(request, pass: pass)))
        guard case .success(.draft(let answer)) = outcome else { return nil }
        return answer
    }

    private func fill(_ text: String, at pass: UInt64) throws -> DraftName {
        guard case .begun(let name) = draft(.begin(try shop.table().definition), at: pass) else { throw Shop.fault }
        #expect(draft(.load(name, [item(text)]), at: pass) == .done)
        return name
    }

    private func check(against oracle: [String: Item], _ comment: Comment) throws {
        let items = Array(oracle.values)
        let indexed = items.filter { Shop.index.key.key(of: $0) != nil }
        let found: [Set<ByteBuffer>] = try [shop.scan(), shop.scan(index: 0)].map { Set($0.map(\.packed)) }
        #expect(found == [Set(items.map(\.packed)), Set(indexed.map(\.packed))], comment)
        let keys: [ByteBuffer] = try (0..<4).flatMap { try shop.rows(of: .shard($0)) }.map { $0.key }
        let expiries: [UInt64] = keys.filter(RowKeys.all(.expiry).contains).map { RowKeys.number(1, in: $0) }
        let expected: [UInt64] = items.compactMap { $0.seconds(in: "t") }
        #expect(expiries.sorted() == expected.sorted(), comment)
    }

    @Test(arguments: 0..<12)
    func `interrupted, concurrent and late followers leave the items and entries of the last pass`(seed: Int) throws {
        var generator = SeededGenerator(seed: UInt64(seed))
        var oracle: [String: Item] = [:]
        var sent: [(request: GroupRequest, group: ByteBuffer)] = []
        func repeatOldStep() {
            if let old = sent.randomElement(using: &generator) { _ = shop.tables.run(old.request, on: old.group) }
        }
        for pass: UInt64 in 1...8 {
            let names: [String] = (0..<8).filter { _ in generator.chance(1, in: 2) }.map { "k\($0)" }
            for name in names {
                // A number does not fit the index.
                let colour = ["", "c=red", "c=blue", "c=green", "c=7"][Int(generator.below(5))]
                let expiry = ["", "t=1800000001", "t=1800000002"][Int(generator.below(3))]
                oracle[name] = generator.chance(1, in: 4) ? nil : item("p=\(name) v=\(pass % 2) \(colour) \(expiry)")
            }
            let request = try change(names, to: oracle, at: pass)
            var hasRival = false
            shop.tables.intercept = { step, group in
                sent.append((step, group))
                repeatOldStep()
                if !hasRival, generator.chance(1, in: 16) {
                    hasRival = true
                    _ = perform(request, at: 1)
                }
                return generator.chance(1, in: 8) ? .lost : nil
            }
            let isApplied = (0..<200).contains { _ in perform(request) == .done }
            shop.tables.intercept = { _, _ in nil }
            #expect(isApplied, "pass \(pass)")
            try check(against: oracle, "pass \(pass)")
            shop.tables.wait(.seconds(60))
        }
        #expect(perform(.close) == .done)
        for name in oracle.keys.sorted() { #expect(shop.write([delete(name)]) == "written") }
        for old in sent { _ = shop.tables.run(old.request, on: old.group) }
        try check(against: [:], "after the promotion")
    }

    @Test func `large items take several rounds`() throws {
        let names: [String] = (0..<12).map { "k\($0)" }
        for pass: UInt64 in 1...2 {
            let items = Dictionary(uniqueKeysWithValues: names.map { ($0, largeItem("p=\($0) c=c\(pass)")) })
            #expect(perform(try change(names, to: items, at: pass)) == .done)
            #expect(try shop.census() == [.item: 24])
        }
    }

    @Test func `loaded items expire only after the promotion, which can be repeated`() throws {
        let name = try fill("p=a c=red t=1800000001", at: 1)
        #expect(draft(.install(name, itemCount: 1, source: 1) { _ in }, at: 1) == .done)
        shop.tables.wait(.seconds(60))
        #expect(try shop.census() == [.item: 2, .expiry: 1])
        for _ in 0..<2 { #expect(perform(.close) == .done) }
        shop.tables.wait(.seconds(5))
        try check(against: [:], "after the promotion")
    }

    @Test func `a late follower neither replaces nor removes a table that a later pass has changed`() throws {
        let name = try fill("p=old", at: 1)
        let items = ["new": item("p=new")]
        #expect(perform(try change(["new"], to: items, at: 2)) == .done)
        #expect(draft(.install(name, itemCount: 1, source: 1) { _ in }, at: 1) == nil)
        #expect(perform(.remove(table: "t", pass: 1)) == nil)
        try check(against: items, "at pass 2")
    }

    @Test func `settings change in place, but another schema or a removed table needs a load`() throws {
        var table = try shop.table()
        table.settings = bytes("tags")
        #expect(perform(.change(table.definition, [], pass: 1)) == .done)
        #expect(try shop.table() == table)
        var other = table
        other.schema.expiry = nil
        #expect(perform(.change(other, [], pass: 2)) == .needsLoad)
        for _ in 0..<2 { #expect(perform(.remove(table: "t", pass: 3)) == .done) }
        #expect(perform(.change(table, [], pass: 4)) == .needsLoad)
    }

    @Test func `malformed changes are refused`() throws {
        let badText = Item.Attribute(bytes("v"), .list([.string(ByteBuffer(bytes: [0xff]))]))
        let values: [ByteBuffer] = [
            bytes("no item"), item("p=b").packed, item("c=red").packed, largeItem("p=a", bytes: 500_000).packed,
            Item(item("p=a").attributes + [badText]).packed,
            Item(item("p=a").attributes + [Item.Attribute(bytes(""), .null)]).packed,
        ]
        let table = try shop.table()
        for (place, value) in values.enumerated() {
            let request = StandbyRequest.change(table, [(key: key("a"), value: value)], pass: 1)
            #expect(perform(request) == nil, "value \(place)")
        }
        #expect(perform(try change(["a", "a"], to: ["a": item("p=a")], at: 1)) == nil)
        #expect(try shop.census().isEmpty)
    }
}
