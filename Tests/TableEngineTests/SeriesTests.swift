import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

/// In each test, the first write goes alone, and the others wait for it.
@Suite struct SeriesTests {
    let node = FaultyNode(shards: 64)
    var shop: Shop { node.shop }

    init() throws {
        shop.write([put("p=a c=red n=0")])
        try node.perform(.get(["a"]))
    }

    func add(as call: Int, isRetry: Bool = false, below limit: Int = 9999) throws -> TableRequest {
        let update = try Update(parsing: bytes("ADD n :n"), with: Substitutions(values: item(":n=1")))
        let condition = try Condition(
            parsing: bytes("n < :n"), as: "", with: Substitutions(values: item(":n=\(limit)")))
        var change = ItemChange(.update(update), item("p=a"), if: condition)
        change.returned = .allNew
        let name = RequestName(digest: call.packed, .invocation(isRetry: isRetry))
        return .perform(tables: ["t"]) { [change] _ in [.write([(address("a"), change)], name: name)] }
    }

    /// Performs additions at once, and returns the number that each reply has.
    func sums(_ requests: [TableRequest]) throws -> [UInt64?] {
        try node.handle(requests.enumerated().map { .requested($1, client: UInt64($0)) }).map { outcome in
            guard case .performed(_, let results) = try outcome.get(),
                case .written(let reports, _) = try results[0].get()
            else { return nil }
            return try ChangeReport(packed: reports[0]).values?.seconds(in: "n")
        }
    }

    func entries() throws -> [Item] {
        var request = PageRequest(table: 0, .segment(0, of: 1))
        request.index = 0
        return try shop.page(request).items
    }

    @Test func `three hundred additions take three transactions, and each has its own result and receipt`() throws {
        let expected = (1...300).map { (sum: UInt64) -> UInt64? in sum }
        #expect(try sums((0..<300).map { try add(as: $0) }) == expected)
        #expect(node.rounds.joined().count == 3 * 4)
        #expect(try Set(sums((0..<300).map { try add(as: $0, isRetry: true) })) == Set(expected))
        #expect(try entries() == [item("p=a c=red n=300")])
    }

    @Test(arguments: ["p=a c=red n=0", "p=a n=0"])
    func `a condition sees the earlier writes, and the rejection of a retry is final`(start: String) throws {
        shop.write([put(start)])
        #expect(try sums([add(as: 0), add(as: 1), add(as: 2, isRetry: true, below: 2), add(as: 3)]) == [1, 2, nil, 3])
        shop.write([put(start)])
        #expect(try sums([add(as: 2, below: 2)]) == [nil])
    }

    @Test func `a retry beside its first try counts once, and a second first try counts again`() throws {
        #expect(try sums([add(as: 0), add(as: 1), add(as: 1, isRetry: true), add(as: 0)]) == [1, 2, 2, 3])
    }

    @Test func `the index has only the last state of the item`() throws {
        try node.perform(add(as: 0), .write([put("p=a c=blue")]), .write([delete("a")]), .write([put("p=a c=green")]))
        #expect(try entries() == [item("p=a c=green")])
    }

    @Test func `a rejection is not reported unless the writes before it have committed`() throws {
        let result = try node.perform(add(as: 0), add(as: 1), add(as: 2, below: 2), at: .decide) {
            $0.number == 2 ? .lost : nil
        }
        #expect(result == "written unknown unknown")
    }

    @Test func `a series begins anew if one of its writes gets a receipt before the commit`() throws {
        try node.perform(add(as: 0), add(as: 1, isRetry: true), add(as: 2), at: .decide) { step in
            guard step.number == 2 else { return nil }
            let decide = try Decide(packed: step.body)
            try shop.run(in: .shard(decide.attempt.home)) {
                try $0.receipts.add([.done(report: ByteBuffer())], of: decide.series[0])
            }
            return nil
        }
        #expect(try entries() == [item("p=a c=red n=2")])
    }

    @Test func `large results end a series, and the rest forms the next`() throws {
        shop.write([ItemChange(.put, largeItem("p=a c=red n=0"))])
        #expect(try sums((0..<6).map { try add(as: $0) }) == [1, 2, 3, 4, 5, 6])
        #expect(node.sent(.decide).count == 3)
    }

    @Test func `a full disk refuses a put, and not the delete in its series`() throws {
        let result = try node.perform(add(as: 0), .write([delete("a")]), .write([put("p=a")]), at: .prepare) {
            [3, 5].contains($0.number) ? .refused(.full) : nil
        }
        #expect(try result == "written notApplied written" && shop.get(["a"]) == [nil])
    }

    @Test func `a write does not fail because another of its series needs a shard that is down`() throws {
        let result = try node.perform(add(as: 0), add(as: 1), .write([put("p=a c=blue")]), at: .prepare) { step in
            guard case .entries(let changes) = try Prepare(packed: step.body).work else { return nil }
            let isBlue = changes.contains { $0.key.readableBytesView.firstRange(of: Array("blue".utf8)) != nil }
            return isBlue ? .refused(.unavailable) : nil
        }
        #expect(try result == "written written notApplied" && entries() == [item("p=a c=red n=2")])
    }

    @Test func `the receipts of a series of deletes spare the last of the reserve`() throws {
        let table = try shop.table()
        var series = Series(schema: table.schema, row: address("absent").row(in: [table]))
        series.names = [RequestName(digest: bytes("call"), .invocation(isRetry: false))]
        series.changes = [delete("absent").packed]
        let opening = Prepare.Opening(name: nil, isSole: true, finished: [])
        let step = Prepare(attempt: Attempt(home: 0, id: 1), mayWait: false, opening: opening, work: .series(series))
        let isWork: Bool = try shop.run { context in
            _ = try step.run(in: context)
            return context.freesLessThanReceipt
        }
        #expect(isWork)
    }

    @Test func `a write whose time ends in the line is not applied`() throws {
        let result = try node.perform(add(as: 0), add(as: 1), at: .decide) { _ in
            node.pass(seconds: 8)
            return nil
        }
        #expect(try result == "written conflict" && entries() == [item("p=a c=red n=1")])
    }

    @Test func `a write whose time ends behind an outage gets that as its reason`() throws {
        let result = try node.perform(add(as: 0), add(as: 1), at: .prepare) { _ in
            node.pass(seconds: 8)
            return .lost
        }
        #expect(result == "unknown notApplied")
    }

    @Test func `a write outlasts the timeout of an older one in its series`() throws {
        let young = try add(as: 2)
        let result = try node.perform(add(as: 0), add(as: 1), at: .decide) { step in
            node.pass(seconds: 4)
            var effects = Effects<TableEffect>()
            if step.number == 1 {
                node.plane.receive(.requested(young, client: 2), at: .zero.advanced(by: .seconds(4)), into: &effects)
            } else if step.number == 2 {
                let attempt = try Decide(packed: step.body).attempt
                try shop.run(in: .shard(attempt.home)) { try Record.remove([attempt.id], in: $0) }
            }
            return nil
        }
        #expect(try result == "written conflict written" && entries() == [item("p=a c=red n=2")])
    }

    @Test func `a line has a limit`() throws {
        node.roundLimit = 1
        let request = try add(as: 0)
        let count = WriteLines.lengthLimit + 2
        let outcomes = try node.handle((0..<count).map { .requested(request, client: UInt64($0)) })
        #expect([outcomes.count, node.sent(.prepare).count] == [1, 1])
    }
}
