import IdealComponents
import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct ReceiptTests {
    let shop = Shop()
    let first: RequestName.Kind = .invocation(isRetry: false)
    let retry: RequestName.Kind = .invocation(isRetry: true)

    func lock(_ key: String) throws -> ItemChange {
        let isFree = try Condition(parsing: bytes("attribute_not_exists(p)"), as: "", with: Substitutions())
        return ItemChange(.put, item("p=\(key)"), if: isFree)
    }

    /// Changes the item `a`, under a name with a number.
    @discardableResult
    func send(_ change: ItemChange, as call: Int, _ kind: RequestName.Kind) -> Result<OperationResult, TableFailure> {
        let address = ItemAddress(table: 0, key: ItemKey(partition: bytes("a")))
        return shop.perform { _ in .write([(address, change)], name: RequestName(digest: call.packed, kind)) }
    }

    /// Returns a put of the item `a` that returns it.
    func echo(byteCount: Int) -> ItemChange {
        let filling = Item.Attribute(bytes("v"), .binary(ByteBuffer(repeating: 1, count: byteCount)))
        var change = ItemChange(.put, Item(item("p=a").attributes + [filling]))
        change.returned = .allNew
        return change
    }

    func shownBytes() throws -> Int? {
        guard case .table(_, let sizes) = try shop.tables.perform(.describe("t", withSizes: true)).get() else {
            throw Shop.fault
        }
        return sizes?.first?.receiptBytes
    }

    func storedBytes() throws -> Int {
        try shop.rows(of: .shard(33)).filter {
            RowKeys.all(.receipt).contains($0.key) || RowKeys.all(.reply).contains($0.key)
        }
        .reduce(0) { $0 + $1.key.readableBytes + $1.value.readableBytes }
    }

    /// The numbers of the tries, whether each is written or repeated, and the collisions.
    static let orders: [(String, String, Int)] = [
        ("111", "www", 2), ("122", "wrr", 0), ("21211", "wrrww", 2), ("1212", "wrwr", 1),
    ]

    @Test(arguments: orders, [["p=a"], ["p=a", "p=b"]])
    func `a second first try is another request`(order: (String, String, Int), items: [String]) {
        let results = order.0.map { shop.write(items.map(put), name: $0 == "1" ? first : retry).prefix(1) }
        #expect(results.joined() == order.1)
        #expect(shop.tables.collisions == Array(repeating: "t", count: order.2))
    }

    @Test(arguments: [["a"], ["a", "b"]]) func `the loser of a lock does not win it by a retry`(keys: [String]) throws {
        let changes = try keys.map(lock)
        #expect([first, first, retry].map { shop.write(changes, name: $0) } == ["written", "rejected", "rejected"])
        #expect(shop.tables.collisions == ["t"])
    }

    @Test func `a token counts once for any number of first tries`() {
        let token = RequestName.Kind.token(content: 1, invocation: RequestName(digest: bytes("call"), first))
        #expect((0..<3).map { _ in shop.write([put("p=a")], name: token) } == ["written", "repeated", "repeated"])
    }

    @Test func `a first try that its own abortion has overtaken still counts once`() throws {
        shop.write([put("p=a")], name: retry)
        shop.write([delete("a")])
        shop.failing = [.prepare]
        shop.programs = []
        #expect(shop.write([put("p=a")], name: first) == "unknown")
        _ = shop.tables.run(GroupRequest(program: shop.programs[0].program), on: shop.programs[0].group)
        #expect(try shop.get(["a"]) == [nil])
    }

    @Test func `only the receipt of a token applies to a later table of the same name`() {
        func write() -> [String] {
            [shop.write([put("p=a")], name: retry), shop.write([put("p=b")], name: .token(content: 1))]
        }
        #expect(write() == ["written", "written"])
        shop.edit { $0.isDeleting = true }
        shop.create()
        #expect(write() + write() == ["written", "repeated", "repeated", "repeated"])
    }

    @Test func `beyond the budget the oldest items go, and the outcomes stay`() throws {
        let large = echo(byteCount: 100_000)
        var refused = try lock("a")
        refused.returnsItemOnFailure = true
        let changes = [echo(byteCount: 10), large, refused] + Array(repeating: large, count: 30)
        let results = changes.indices.map { send(changes[$0], as: $0, retry) }
        #expect(try (2_000_000...2_100_000).contains(storedBytes()) && shownBytes() == storedBytes())
        shop.write([delete("a")])
        for call in changes.indices {
            let again = send(changes[call], as: call, first)
            if case .success(.written(let reports, _)) = results[call], call == 0 || call >= 13 {
                #expect(again == .success(.written(reports: reports, isRepetition: true)))
            } else {
                #expect(again == .failure(.replyIsDropped(wasApplied: call != 2)))
            }
        }
        #expect(try shop.get(["a"]) == [nil] && shownBytes() == storedBytes())
    }

    @Test func `both generations share the budget, and leave nothing`() throws {
        for call in 0..<8 {
            send(echo(byteCount: 400_000), as: call, first)
            if call == 3 { shop.tables.wait(.seconds(1)) }
        }
        #expect(try shop.census() == [.item: 1, .receipt: 8, .reply: 5, .tally: 2] && shownBytes() == storedBytes())
        for _ in 0..<2 { shop.tables.wait(.seconds(601)) }
        #expect(try shop.census() == [.item: 1] && shownBytes() == 0)
    }

    @Test func `a write to two tables is not applied again if one is replaced, and the other keeps its replies`() throws
    {
        func edit(isDeleting: Bool) {
            let request = TableRequest.edit("u") { old in
                var table = old ?? Table(TableSchema(name: "u", key: Shop.key))
                table.isDeleting = isDeleting
                return table
            }
            _ = shop.tables.perform(request)
        }
        let key = ItemKey(partition: bytes("a"))
        let both = TableOperation.write(
            [(ItemAddress(table: 0, key: key), put("p=a")), (ItemAddress(table: 1, key: key), put("p=a"))],
            name: RequestName(digest: bytes("both"), retry))
        let request = TableRequest.perform(tables: ["u", "t"]) { _ in [both] }
        edit(isDeleting: false)
        _ = shop.tables.perform(request)
        #expect(try shop.get(["a"]) == [item("p=a")])
        let change = echo(byteCount: 1000)
        shop.write([change], name: first)
        edit(isDeleting: true)
        edit(isDeleting: false)
        _ = try shop.tables.perform(request).get()
        #expect(try shop.get(["a"]) == [change.attributes])
        #expect(shop.write([change], name: retry) == "repeated")
    }

    @Test func `a collision is reported although its write is blocked and fails`() {
        shop.write([put("p=a")], name: first)
        shop.failing = [.decide, .inquire]
        shop.write([put("p=a"), put("p=b")])
        #expect(shop.write([put("p=a")], name: first) == "notApplied")
        #expect(shop.tables.collisions == ["t"])
    }

    @Test func `a name without a scope gets a receipt without details`() throws {
        shop.write([put("p=a")], name: first)
        try shop.writeWithoutScope([put("p=a")], name: retry)
        let sent = shop.programs[shop.programs.count - 1]
        guard case .done(var output) = shop.tables.run(GroupRequest(program: sent.program), on: sent.group),
            try OutputKind(decoding: &output) == .answer,
            case .repeated(let receipt) = try Prepare.Answer(packed: output)
        else { throw Shop.fault }
        #expect(receipt.details == nil && receipt.results.count == 1)
    }

    @Test func `returned items go with their table`() throws {
        send(echo(byteCount: 100_000), as: 0, first)
        shop.edit { $0.schema.indexes = [] }
        #expect(try storedBytes() > 100_000)
        shop.edit { $0.isDeleting = true }
        #expect(try storedBytes() < 100)
    }

    @Test(arguments: [false, true], [false, true])
    func `tries count once if only one of them has a scope`(isEarlierScoped: Bool, isOvertaken: Bool) throws {
        let changes = [echo(byteCount: 1000)]
        func write(_ name: RequestName.Kind, isScoped: Bool) throws -> String {
            try isScoped ? shop.write(changes, name: name) : shop.writeWithoutScope(changes, name: name)
        }
        #expect(try write(isOvertaken ? retry : first, isScoped: isEarlierScoped) == "written")
        #expect(try write(isOvertaken ? first : retry, isScoped: !isEarlierScoped) == "repeated")
    }
}
