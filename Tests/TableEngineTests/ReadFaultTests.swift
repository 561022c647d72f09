import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct ReadFaultTests {
    let node = FaultyNode()
    var shop: Shop { node.shop }

    func rows(_ count: Int, of item: Item, last: ByteBuffer? = nil) -> GroupOutcome {
        .answer(
            Read.Answer(rows: Array(repeating: Read.Row(item: StoredItem(item, stamp: 0)), count: count), last: last))
    }

    @Test func `a reader that finds no record reads again, because the writer may have finished`() throws {
        try shop.abandonIntent(on: "a", in: 2)
        #expect(try node.perform(.get(["a"])) == "items" && node.sent(.read).count == 2)
    }

    @Test func `a read of items that do not change takes two rounds, and holds none`() throws {
        let keys = ["a", "b", "c", "d"]
        try node.perform(.write(keys.map { put("p=\($0)") }))
        #expect(try node.perform(.get(keys)) == "items")
        let rounds = node.rounds.filter { !$0.isEmpty }.map { Set($0.map(\.kind)) }
        #expect(rounds == [[.read], [.read]])
    }

    @Test func `a read holds its items if one is absent or changes, and its failure is certain`() throws {
        #expect(try node.perform(.get(["c", "d"]), at: .decide) { _ in .lost } == "notApplied")
        let result = try node.perform(.get(["a", "b"]), at: .read) { _ in
            shop.write([put("p=a"), put("p=b")])
            return nil
        }
        #expect(result == "items" && node.sent(.decide).count == 1)
    }

    @Test func `a read that a shard has cut short is too large`() throws {
        #expect(try node.perform(.get(["a"]), at: .read) { _ in .answer(Read.Answer()) } == "transactionIsTooLarge")
    }

    @Test func `a batch whose table keeps changing ends in time, with the results that it has`() throws {
        let result = try node.perform(.batch(["a", "b"]), at: .read) { step in
            node.pass(seconds: 1)
            return step.number == 1 ? nil : .answer(0, as: .laterVersion)
        }
        #expect(result == "items notApplied")
    }

    @Test func `a scan returns to a shard that it has given up for a later, full one`() throws {
        let outcomes = [3: .refused(.busy), 4: rows(3, of: largeItem("p=a"))]
        #expect(try node.perform(.scan(), at: .read) { outcomes[$0.number] } == "page")
        #expect(node.sent(.read).count == 6)
    }

    @Test func `a scan's page ends where a shard has cut its answer`() throws {
        #expect(try node.perform(.scan(), at: .read) { _ in rows(1, of: item("p=a"), last: bytes("a")) } == "page")
        #expect(node.sent(.read).count == 1)
    }

    @Test func `a scan asks as many shards as may fill its page, and empty ones in three rounds`() throws {
        let node = FaultyNode(shards: 64)
        try node.perform(.scan(limit: 3), at: .read) { _ in rows(2, of: item("p=a")) }
        #expect(node.sent(.read).count == 2)
        try node.perform(.scan())
        #expect(node.rounds.map(\.count).filter { $0 > 0 }.suffix(3) == [1, 8, 55])
    }
}
