import StateMachines
import TableItems
import Testing

@testable import RowGroups
@testable import TableEngine

/// Each test begins after a transaction that has left a spare record in shard 0.
@Suite struct SpareRecordTests {
    let node = FaultyNode(shards: 64)
    let tokens = (0..<2000).map(\.packed).filter { RowKeys.hash(of: $0) >> 26 == 0 }
    var shop: Shop { node.shop }

    init() throws {
        node.plane.shareCommits(true)
        try node.perform(write(0, token: 0))
    }

    func write(_ number: Int, token: Int) -> TableRequest {
        let invocation = RequestName(digest: bytes("call \(number)"), .invocation(isRetry: false))
        let name = RequestName(digest: tokens[token], .token(content: 1, invocation: invocation))
        return .perform(tables: ["t"]) { _ in
            [.write(["a", "b"].map { (address($0), put("p=\($0) n=\(number)")) }, name: name)]
        }
    }

    @Test(arguments: [(4, 2), (5, 3)])
    func `a recent spare record saves a step, and none stays`(seconds: Int, prepares: Int) throws {
        node.pass(seconds: seconds)
        #expect(try node.perform(write(1, token: 1)) == "written" && node.sent(.prepare).count == prepares)
        #expect(try shop.census()[.record] == (seconds < 5 ? 2 : 3))
        for _ in 0..<4 { shop.tables.wait(.seconds(5)) }
        #expect(try shop.census()[.record] == nil)
    }

    @Test func `beside an earlier release, no spare record is used, and a commit has no further fields`() throws {
        node.plane.shareCommits(false)
        #expect(try node.perform(write(1, token: 1)) == "written" && node.sent(.prepare).count == 3)
        let sent = try #require(node.sent(.decide).first).body
        let step = try Decide(packed: sent)
        var expected = ByteBuffer()
        expected.pack(step.attempt, step.name, step.shards, step.results)
        #expect(sent == expected)
    }

    @Test(arguments: [false, true]) func `a full disk gets no spare record`(isFull: Bool) throws {
        let step = Decide(attempt: Attempt(home: 0, id: 1), name: nil, shards: [], results: [], spare: 2)
        let hasSpare: Bool = try shop.run { context in
            context.rows.isStoreFull = isFull
            try Record(time: 0, shards: nil).store(as: 1, in: context)
            _ = try step.run(in: context)
            return try Record.find(2, in: context) != nil
        }
        #expect(hasSpare != isFull)
    }

    @Test func `a transaction whose spare record is gone begins anew`() throws {
        shop.tables.wait(.seconds(10))
        #expect(try node.perform(write(1, token: 1)) == "written" && node.sent(.decide).count == 2)
        #expect(try shop.get(["a", "b"]) == [item("p=a n=1"), item("p=b n=1")])
    }

    @Test(arguments: [nil, GroupOutcome.refused(.unavailable)])
    func `a token that is used again finds its receipt, even without the shards of its items`(fault: GroupOutcome?)
        throws
    {
        #expect(try node.perform(write(1, token: 0), at: .prepare) { _ in fault } == "written")
        #expect(try shop.census()[.intent] == nil && shop.get(["a"]) == [item("p=a n=0")])
    }
}
