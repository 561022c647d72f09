import StateMachines
import TableItems
import Testing

@testable import TableEngine

/// What a request asks of the store, on average. One is in flight, so nothing is shared in a batch.
///
/// A budget is a little above the count. Lower it with a change that saves some.
@Suite struct GroupBudgetTests {
    /// The items have 1 KB and one partition key, so that they fill several levels of one tree.
    static let items: Int = 400
    static let schema: TableSchema = TableSchema(
        name: "t", key: KeySchema(partition: KeyAttribute("p", .string), sort: KeyAttribute("s", .number)))

    let nodes: GroupTrace = GroupTrace(countsRows: false)

    func put(_ number: Int) throws -> (ItemAddress, ItemChange) {
        let value = ByteBuffer(repeating: UInt8(number / Self.items), count: 1000)
        let item = Item([
            Item.Attribute(ByteBuffer(string: "p"), .string(ByteBuffer(string: "a"))),
            // A prime factor scatters the items over the tree.
            Item.Attribute(ByteBuffer(string: "s"), .number(Number(number * 151 % Self.items))),
            Item.Attribute(ByteBuffer(string: "v"), .binary(value)),
        ])
        let change = ItemChange(.put, item)
        return (ItemAddress(table: 0, key: try change.key(in: Self.schema)), change)
    }

    func perform(_ operation: TableOperation, expecting reply: String) throws {
        nodes.lines = []
        nodes.send(.perform(tables: ["t"]) { _ in [operation] }, as: "")
        try #require(nodes.lines.contains { $0 == ("c → client", reply) })
    }

    func expect(_ name: String, times: Int, rounds: Double, bytes: Int, _ request: (Int) throws -> Void) rethrows {
        nodes.rounds = 0
        nodes.storedBytes = 0
        for number in 0..<times { try request(number) }
        let meanRounds = Double(nodes.rounds) / Double(times)
        let meanBytes = nodes.storedBytes / times
        print("\(name): \(meanRounds) rounds (\(rounds)), \(meanBytes) bytes (\(bytes))")
        #expect(meanRounds >= 1 && meanRounds <= rounds, "\(name)")
        #expect(meanBytes <= bytes, "\(name)")
    }

    @Test func `the requests for items stay within their budgets of rounds and bytes`() throws {
        nodes.send(.edit("t") { _ in Table(Self.schema) }, as: "CreateTable")
        for first in stride(from: 0, to: Self.items, by: 20) {
            try perform(.write((first..<first + 20).map(put), name: nil), expecting: "written")
        }
        var random = SeededGenerator(seed: 1)
        try expect("PutItem", times: Self.items, rounds: 1.8, bytes: 7200) { number in
            // An SDK names each write, which leaves a receipt.
            let digest = ByteBuffer(bytes: (0..<16).map { _ in UInt8(truncatingIfNeeded: random.next()) })
            let name = RequestName(digest: digest, .invocation(isRetry: false))
            try perform(.write([put(Self.items + number)], name: name), expecting: "written")
        }
        try expect("GetItem", times: 20, rounds: 1, bytes: 0) { try perform(.get([put($0).0]), expecting: "items") }
        try expect("TransactGetItems", times: 20, rounds: 2, bytes: 0) {
            try perform(.get([put($0).0, put($0 + 1).0]), expecting: "items")
        }
    }

    @Test func `a push stays within its budget of rounds and bytes`() throws {
        try expect("RPUSH", times: 1000, rounds: 1.05, bytes: 4500) { number in
            nodes.lines = []
            nodes.send("RPUSH jobs \(String(repeating: "j", count: 100))", of: "client", to: 2)
            try #require(nodes.lines.contains { $0 == ("c → client", "\(number + 1)") })
        }
    }
}
