import Causality
import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct TransactionTests {
    let shop = Shop()

    @Test func `a write takes only the steps that its shards need`() throws {
        shop.write([put("p=a")])
        #expect(exchange(&shop.steps, with: []) == [.prepare])
        shop.write([put("p=a c=red")])
        #expect(exchange(&shop.steps, with: []) == [.prepare, .prepare, .decide, .resolve])
        shop.write([put("p=a c=red")])
        #expect(exchange(&shop.steps, with: []) == [.prepare])
        #expect(try shop.census() == [.item: 2])
    }

    @Test func `a dead coordinator blocks a writer for three seconds, and no reader`() throws {
        shop.failing = [.decide]
        #expect(shop.write([put("p=a n=1"), put("p=b n=1")]) == "unknown")
        shop.failing = []
        #expect(try shop.get(["b"]) == [nil] && shop.tables.now == .zero)
        #expect(shop.write([put("p=b n=2")], at: 1) == "written")
        #expect(shop.tables.now == Instant.zero.advanced(by: .seconds(3)))
        #expect(try shop.get(["a", "b"]) == [nil, item("p=b n=2")])
    }

    @Test(arguments: [StepKind.decide, .resolve])
    func `the upkeep finishes what a coordinator has left`(lost: StepKind) throws {
        shop.failing = [lost]
        shop.write([put("p=a"), put("p=b c=red"), put("p=c")])
        shop.failing = []
        guard case .table(_, let sizes) = try shop.tables.perform(.describe("t", withSizes: true)).get() else {
            throw Shop.fault
        }
        #expect(sizes?.map(\.intentCount) == [lost == .decide ? 3 : 2, 1])
        for _ in 0..<4 { shop.tables.wait(.seconds(5)) }
        #expect(try shop.census() == (lost == .decide ? [:] : [.item: 4]))
    }

    @Test(arguments: [30, 49]) func `a record outlasts the outage of any of its shards`(shard: Int) throws {
        shop.failing = [.resolve]
        shop.write([put("p=a"), put("p=b c=red"), put("p=c")])
        shop.tables.intercept = { _, name in name == TableGroup.shard(shard).name ? .notApplied(Shop.fault) : nil }
        for _ in 0..<4 { shop.tables.wait(.seconds(5)) }
        #expect(try shop.census() == [.item: 3, .intent: 1, .record: 1])
    }

    @Test func `after a conflict, a transaction waits in line, at one shard after the other`() {
        shop.failing = [.decide]
        shop.write([put("p=b"), put("p=c")])
        (shop.failing, shop.programs) = ([], [])
        #expect(shop.write([put("p=a"), put("p=b")]) == "written")
        let prepares = shop.programs.filter { $0.program.readableBytesView.first == UInt8(StepKind.prepare.rawValue) }
        #expect(prepares.map { String(buffer: $0.group).suffix(2) } == ["33", "30"] + ["33", "30", "30", "30", "33"])
    }

    @Test func `a token counts for ten minutes, for one content, and then leaves nothing`() throws {
        #expect(shop.write([put("p=a")], name: .token(content: 1)) == "written")
        for seconds in [0, 301, 299] { shop.tables.wait(.seconds(seconds)) }
        #expect(shop.write([put("p=a")], name: .token(content: 1), at: 1) == "repeated")
        #expect(shop.write([put("p=b")], name: .token(content: 2)) == "tokenIsUsed")
        shop.tables.wait(.seconds(1))
        #expect(shop.write([put("p=b")], name: .token(content: 2)) == "written")
        for _ in 0..<2 { shop.tables.wait(.seconds(601)) }
        #expect(try shop.census() == [.item: 2])
    }

    @Test func `a first try that arrives after its retry was rejected is not applied`() throws {
        var change = put("p=a n=1")
        change.condition = try Condition(parsing: bytes("attribute_exists(p)"), as: "", with: Substitutions())
        #expect(shop.write([change], name: .invocation(isRetry: true)) == "rejected")
        shop.write([put("p=a")])
        #expect(shop.write([change], name: .invocation(isRetry: false)) == "rejected")
    }

    @Test(arguments: [1, 64]) func `the cancellation of a retry is final for its invocation, and not for its token`(
        shards: Int
    ) throws {
        let shop = Shop(shards: shards)
        var change = put("p=a n=1")
        change.condition = try Condition(parsing: bytes("attribute_exists(p)"), as: "", with: Substitutions())
        func write(_ call: String, isRetry: Bool) -> String {
            let invocation = RequestName(digest: bytes(call), .invocation(isRetry: isRetry))
            return shop.write([put("p=b"), change], name: .token(content: 1, invocation: invocation))
        }
        #expect(write("first", isRetry: true) == "rejected")
        shop.write([put("p=a")])
        #expect(write("first", isRetry: false) == "rejected")
        #expect(write("second", isRetry: false) == "written")
    }

    @Test func `a named transaction is rejected only once its home has looked for the receipt`() throws {
        var change = put("p=b")
        change.condition = try Condition(parsing: bytes("attribute_exists(p)"), as: "", with: Substitutions())
        shop.failing = [.decide]
        #expect(shop.write([put("p=a"), change], name: .token(content: 1)) == "notApplied")
    }

    @Test(arguments: [1, 64]) func `a transaction has at most 4 MB`(shards: Int) throws {
        let shop = Shop(shards: shards)
        let keys = (0..<11).map { "k\($0)" }
        let large = Item.Attribute(bytes("v"), .binary(ByteBuffer(repeating: 1, count: 400_000)))
        let changes = keys.map { ItemChange(.put, Item(item("p=\($0)").attributes + [large])) }
        #expect(shop.write(changes) == "transactionIsTooLarge")
        #expect(try shop.census() == [:])
        #expect(shop.write(Array(changes[..<10])) == "written" && shop.write([changes[10]]) == "written")
        #expect(throws: TableFailure.transactionIsTooLarge) { try shop.get(keys) }
        #expect(shop.write(keys.map(delete)) == "transactionIsTooLarge")
        let page = try shop.page(PageRequest(table: 0, .segment(0, of: 1)))
        #expect(page.items.count == 3 && page.isCut)
    }

    @Test(arguments: [5, 7]) func `entries may be too large for a message, up to a limit`(indexCount: Int) throws {
        let shop = Shop(key: KeySchema(partition: KeyAttribute("p", .string), sort: KeyAttribute("s", .number)))
        shop.edit {
            $0.schema.indexes = (0..<indexCount).map {
                IndexSchema(name: "i\($0)", key: Shop.index.key, isGlobal: true, projected: nil)
            }
        }
        shop.tables.intercept = { [unowned shop] request, name in
            let before = shop.tables.groups
            let outcome = shop.tables.run(request, on: name)
            guard case .done(let output) = outcome,
                max(output.readableBytes, request.program.readableBytes) > GroupLimits.messageBytes
            else { return outcome }
            shop.tables.groups = before
            return .notApplied(GroupFailure(.tooLarge, "a message"))
        }
        let large = Item.Attribute(bytes("v"), .binary(ByteBuffer(repeating: 1, count: 400_000)))
        let changes = (0..<10).map { ItemChange(.put, Item(item("p=a c=red s=\($0)").attributes + [large])) }
        let result = shop.perform { schema throws(TableError) in
            .write(
                try changes.map { change throws(TableError) in
                    (ItemAddress(table: 0, key: try change.key(in: schema)), change)
                }, name: nil)
        }
        #expect("\(result)".contains(indexCount == 5 ? "written" : "the indexes i0, i1"))
        #expect(try shop.census() == (indexCount == 5 ? [.item: 60, .record: 1] : [:]))
    }

    @Test func `the results of halves keep their order`() throws {
        let shop = Shop(shards: 1)
        shop.tables.intercept = { request, _ in
            request.program.readableBytes > 1500 ? .notApplied(GroupFailure(.tooLarge, "a message")) : nil
        }
        let filling = String(repeating: "x", count: 1000)
        var failing = put("p=a v=\(filling)")
        failing.condition = try Condition(parsing: bytes("attribute_exists(p)"), as: "", with: Substitutions())
        let addresses = ["a", "b"].map { ItemAddress(table: 0, key: ItemKey(partition: bytes($0))) }
        let write = TableOperation.write([(addresses[0], failing), (addresses[1], put("p=b v=\(filling)"))], name: nil)
        guard case .rejected(let errors) = try shop.perform({ _ in write }).get() else { throw Shop.fault }
        #expect(errors.map { $0 != nil } == [true, false])
    }

    @Test func `intents that are too large for one step are resolved in several, the item last`() throws {
        var left: [[Bool]] = []
        shop.tables.intercept = { [unowned shop] request, name in
            var program = request.program
            guard program.readBytes(length: 2)?.first == UInt8(StepKind.resolve.rawValue) else { return nil }
            guard (try? Resolve(packed: program))?.limit == 1 else { return .notApplied(GroupFailure(.tooLarge, "")) }
            let intents = try? shop.rows(of: .shard(30)).filter { RowKeys.all(.intent).contains($0.key) }.map {
                try Intent(packed: $0.value)
            }
            left.append(intents?.map(\.isEntry) ?? [])
            return nil
        }
        shop.write([put("p=a"), put("p=b c=b t=1900000000")])
        #expect(left == [[true, false, true], [false, true], [false]])
        #expect(try shop.census() == [.item: 3, .expiry: 1, .record: 1])
    }

    @Test func `a batch that is planned again repeats only what was not applied`() throws {
        _ = try shop.get(["a"], at: 1)
        shop.tables.intercept = { request, name in name == TableGroup.shard(33).name ? .unknown(Shop.fault) : nil }
        shop.edit { $0.schema.expiry = nil }
        var prepared: [String] = []
        shop.tables.intercept = { _, name in
            prepared.append(String(buffer: name))
            return nil
        }
        let batch = TableRequest.perform(tables: ["t"]) { _ in
            ["a", "b"].map {
                .write([(ItemAddress(table: 0, key: ItemKey(partition: bytes($0))), put("p=\($0)"))], name: nil)
            }
        }
        _ = shop.tables.perform(batch, at: 1)
        #expect(prepared == ["tables/33", "tables/30", "tables/catalogue", "tables/30"])
    }

    @Test func `a delete that leaves only a receipt spares the last of the reserve`() throws {
        shop.write([delete("absent")], name: .invocation(isRetry: false))
        let index = try #require(shop.steps.firstIndex(of: .prepare))
        var group = IdealGroup()
        let end = try group.run(seed: 0) { rows throws(GroupFailure) in
            try TableInterpreter.run(shop.programs[index].program, on: rows, at: CommonTime(0))
        }
        #expect(end.purpose == .work(jobs: 0))
    }

    @Test func `only steps that store an item do without the reserve of a full disk`() throws {
        var usesReserve: [Bool?] = []
        shop.tables.intercept = { [unowned shop] request, name in
            var copy = shop.tables.groups[name] ?? IdealGroup()
            let end = try? copy.run(seed: 0) { rows throws(GroupFailure) in
                try TableInterpreter.run(request.program, on: rows, at: CommonTime(0))
            }
            usesReserve.append(end.map { $0.purpose != .data })
            return nil
        }
        shop.write([put("p=a c=red")])
        shop.write([delete("a")])
        #expect(usesReserve == [false, false, true, true] + [true, true, true, true])
    }
}
