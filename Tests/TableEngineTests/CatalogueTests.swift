import Causality
import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct CatalogueTests {
    let shop = Shop()

    @Test func `a repeated deletion has its first reply, and spares a table that was made again`() throws {
        func delete(_ call: String, isRetry: Bool) -> Bool {
            let request = TableRequest.edit(
                "t", request: RequestName(digest: bytes(call), .invocation(isRetry: isRetry))
            ) { old throws(TableError) in
                guard var table = old else { throw .validation("no table") }
                table.isDeleting = true
                return table
            }
            return (try? shop.tables.perform(request).get()) != nil
        }
        #expect(delete("applied", isRetry: false) && delete("applied", isRetry: true) && !delete("late", isRetry: true))
        shop.create()
        #expect(delete("applied", isRetry: true) && !delete("late", isRetry: false))
        #expect(shop.write([put("p=a")]) == "written")
        for _ in 0..<3 { shop.tables.wait(.seconds(601)) }
        #expect(try shop.rows(of: .catalogue).count == 2, "the state and the table")
    }

    @Test func `a creation whose retry was beyond the limit of tables is not applied once there is room`() {
        func create(_ name: String, as request: RequestName? = nil) -> TableError.Kind? {
            let table = Table(TableSchema(name: name, key: Shop.key, indexes: []))
            guard case .failure(.refused(let error)) = shop.tables.perform(.edit(name, request: request) { _ in table })
            else { return nil }
            return error.kind
        }
        #expect((1..<Table.countLimit).allSatisfy { create("t\($0)") == nil })
        #expect(create("late", as: RequestName(digest: bytes("call"), .invocation(isRetry: true))) == .limitExceeded)
        shop.edit { $0.isDeleting = true }
        #expect(create("late", as: RequestName(digest: bytes("call"), .invocation(isRetry: false))) == .limitExceeded)
        #expect(create("other") == nil && create("further") == .limitExceeded)
    }

    @Test func `a node that has cached a table notices its deletion, and another key`() throws {
        shop.write([put("p=a c=red t=1900000000")], at: 1)
        shop.edit { $0.isDeleting = true }
        #expect(throws: TableFailure.notFound(table: "t")) { try shop.get(["a"], at: 1) }
        #expect(try shop.census() == [.record: 1])
        shop.create()
        #expect(try shop.get(["a"], at: 1) == [nil])
        shop.edit { $0.isDeleting = true }
        shop.create(key: KeySchema(partition: KeyAttribute("q", .number)))
        #expect(shop.write([put("q=1")], at: 1) == "written")
    }

    @Test func `the upkeep completes an index and a deletion whose fences have failed`() throws {
        shop.edit { $0.schema.indexes = [] }
        for number in 0..<20 { shop.write([put("p=k\(number) c=red")]) }
        shop.failing = [.fence]
        shop.edit { $0.schema.indexes = [Shop.index] }
        #expect(try shop.census()[.item] == 20)
        shop.failing = []
        shop.tables.wait(.seconds(5))
        #expect(try shop.census()[.item] == 40)
        shop.failing = [.fence]
        shop.edit { $0.isDeleting = true }
        shop.create()
        #expect(shop.write([put("p=a")]) == "notFound")
        shop.failing = []
        shop.tables.wait(.seconds(5))
        #expect(try shop.census() == [:] && shop.rows(of: .catalogue).count == 1)
    }

    @Test func `a change takes over what an interrupted one had left to do`() throws {
        let shop = Shop(shards: 1)
        for number in 0..<300 { shop.write([put("p=k\(number) c=red")]) }
        shop.failing = [.fence]
        shop.edit { $0.schema.indexes = [] }
        var prepares = 0
        shop.tables.intercept = { request, _ in
            guard request.patience > .zero else { return nil }
            prepares += 1
            // The second batch is outdated, so the progress is saved, and the third fails.
            return [2: .done(ByteBuffer(bytes: [1, 0])), 3: .notApplied(Shop.fault)][prepares]
        }
        shop.edit { $0.schema.indexes = [Shop.index] }
        #expect(try shop.census()[.item] == 300 + 256)
        let interrupted = shop.tables.groups
        shop.tables.wait(.zero)
        #expect(try shop.census()[.item] == 600 && prepares == 4)
        shop.tables.groups = interrupted
        shop.edit { $0.schema.indexes.append(Shop.index) }
        #expect(try shop.census()[.item] == 900)
    }

    @Test func `a late answer of the catalogue is not cached under a later version`() {
        let catalogue = Catalogue(Calls(limits: TableLimits(), seed: 0))
        for (call, version) in [(1, 2), (2, 1)] {
            catalogue.lookUp(LookUp()) { _ in }
            var output = ByteBuffer()
            output.pack(
                false, Excerpt(version: version, tables: [Table(TableSchema(name: "v\(version)", key: Shop.key))]))
            catalogue.calls.receive(.done(output), of: UInt64(call))
        }
        #expect(catalogue.cached(["v2"])?.version == 2 && catalogue.cached(["v1"]) == nil)
    }

    @Test func `the backfill holds each item until its entries are written`() throws {
        let shop = Shop(shards: 2)
        for number in 0..<20 { shop.write([put("p=k\(number) c=red")]) }
        shop.failing = [.decide]
        shop.edit { $0.schema.indexes = [Shop.index] }
        let counts = try (0..<2).map {
            try shop.rows(of: .shard($0)).map(\.key).count(where: RowKeys.all(.intent).contains)
        }
        #expect(counts[0] > 1 && counts[0] == counts[1])
    }

    @Test func `tables work after the catalogue has gone back`() {
        let old = shop.tables.groups[TableGroup.catalogue.name]
        shop.edit { $0.schema.expiry = nil }
        shop.tables.groups[TableGroup.catalogue.name] = old
        #expect(shop.write([put("p=a")], at: 1) == "written")
    }

    @Test func `an item goes after its time with its entries, unless that is five years ago or has changed`() throws {
        for text in ["p=a t=1800000010 c=red", "p=b t=1600000000", "p=c t=soon", "p=d t=1800000010", "p=d"] {
            shop.write([put(text)])
        }
        shop.tables.wait(.seconds(10))
        #expect(try shop.census() == [.item: 5, .expiry: 1])
        for _ in 0..<2 { shop.tables.wait(.seconds(1)) }
        #expect(try shop.census() == [.item: 3] && shop.get(["a"]) == [nil])
    }

    @Test func `nothing expires by a clock that nobody has checked`() throws {
        shop.write([put("p=a t=1800000010")], name: .invocation(isRetry: false))
        shop.tables.intercept = { [unowned shop] request, name in
            let end = try? shop.tables.groups[name]?.run(seed: 0) { rows throws(GroupFailure) in
                try TableInterpreter.run(request.program, on: rows, at: CommonTime(1_810_000_000_000, .unchecked))
            }
            return end.map { .done($0.output) }
        }
        shop.tables.wait(.zero)
        #expect(try shop.get(["a"]) != [nil])
        #expect(shop.write([put("p=a")], name: .invocation(isRetry: true)) == "repeated")
    }

    @Test func `a table is deleted although one shard has more of it than a step may rewrite`() throws {
        let shop = Shop(shards: 1)
        shop.tables.storage = GroupLimits()
        shop.edit { $0.schema.indexes += Array(repeating: Shop.index, count: 4) }
        let large = Item.Attribute(bytes("v"), .binary(ByteBuffer(repeating: 1, count: 390_000)))
        for number in 0..<30 { shop.write([ItemChange(.put, Item(item("p=k\(number) c=red").attributes + [large]))]) }
        #expect(try shop.census()[.item] == 180)
        shop.edit { $0.isDeleting = true }
        #expect(try shop.census() == [:] && shop.rows(of: .catalogue).count == 1)
    }

    @Test func `a fence that is too large drops one space at a time`() throws {
        shop.write([put("p=a c=red t=1900000000")])
        shop.tables.intercept = { request, _ in
            let isFence = request.program.readableBytesView.first == UInt8(StepKind.fence.rawValue)
            return isFence && request.program.readableBytes > 16 ? .notApplied(GroupFailure(.tooLarge, "")) : nil
        }
        shop.edit { $0.isDeleting = true }
        #expect(try shop.census()[.item] == nil && shop.census()[.expiry] == nil)
        #expect(try shop.rows(of: .catalogue).count == 1)
    }
}
