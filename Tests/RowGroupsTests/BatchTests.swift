import StateMachines
import Testing

@testable import RowGroups

@Suite struct BatchTests {
    let group = Batches()

    @Test(arguments: ["echo 100", "fill 10"])
    func `a full batch begins no further job, step or waiter`(program: String) {
        group.limits.batchBytes = 100
        group.run("take a", patience: 9)
        #expect(group.run("set a 1, \(program); set b 2", "set b 3").count == 1)
        #expect(group.run("get b") == ["1", "nil"])
    }

    @Test func `a batch whose time is over runs one job`() {
        group.isOver = true
        #expect(group.run("add a 1", "add a 2") == ["1"])
    }

    @Test func `a batch stops at a missing page, and fetches a limited number`() {
        group.run("fill 20")
        var loads = 0
        _ = group.batch([.run(attempt("get 0")), .run(attempt("get 1"))]).perform(interpreter: Nodes.interpret) { _ in
            loads += 1
            return nil
        }
        #expect(loads == 1)
        group.pages = [:]
        for number in 0..<256 { group.fetched.found[reference(number)] = Page() }
        #expect(group.run("get 0") == ["unavailable"])
    }

    @Test func `a replaced page leaves the cache`() throws {
        let group = Batches(cacheBytes: 1 << 20)
        group.run("fill 20")
        let top = try #require(group.head.trees.tops.first)
        #expect(group.cache.page(top) != nil)
        group.run("fill 20")
        #expect(group.cache.page(top) == nil)
    }

    @Test func `a waiter learns that the page of its row is lost`() {
        group.run("fill 20", "take a", patience: 9)
        group.losePages()
        group.room.signal(nil)
        #expect(group.run() == ["damaged"])
    }

    @Test func `a renewal dismisses the sender's waiters and unwanted receipts, unless it is late`() {
        group.run("set a", "set b", "take c", patience: 9)
        #expect(group.perform([.renew(epoch: 3, keeping: [2])]) == ["needsTicket", "renewed"])
        #expect(group.perform([.renew(epoch: 2, keeping: [])]) == ["needsTicket"])
        #expect(group.head.sessions.all.flatMap(\.receipts).map(\.number) == [2])
    }

    @Test func `a head has a limited number of receipts and of sessions`() {
        for _ in 1..<GroupLimits.requests {
            _ = group.head.sessions.record(ByteBuffer(), of: RequestID(sender: 1, number: 0), byteLimit: 0)
        }
        #expect(group.run("set a") == ["declined"])
        for sender: UInt64 in [2, 3] {
            _ = group.head.sessions.renew(Batches.ticket, of: sender, keeping: [], limit: 2)
        }
        #expect(group.head.sessions.all.map(\.sender) == [2, 3])
    }

    @Test func `an output that exceeds a row is kept until it is acknowledged`() {
        for size in [3_000_000, 200_000] { group.run("set a, echo \(size)") }
        #expect(group.perform([.run(attempt("", number: 1))]).map(\.utf8.count) == [3_000_000])
        group.chores.acknowledged = [RequestID(sender: 1, number: 1)]
        group.run("set a")
        #expect((200_000..<201_000).contains(group.head.trees.outputs.byteCount))
    }

    @Test(arguments: [(GroupFailure.rowsAreLost, "outputIsLost"), (.timeout, "interrupted")])
    func `a group works without the pages of its outputs`(failure: GroupFailure, answer: String) {
        group.limits.receiptBytes = 0
        group.run("set a, echo 200")
        group.losePages(as: failure)
        #expect(group.perform([.run(attempt("", number: 1))]) == [answer])
        #expect(group.run("add a x") == ["x"])
        group.chores.acknowledged = [RequestID(sender: 1, number: 1), RequestID(sender: 1, number: 2)]
        group.run("set a")
        #expect(group.head.trees.outputs.isEmpty)
    }

    @Test func `an output that cannot be stored leaves no part behind`() {
        group.limits.programBytes = 300_000
        group.run("set a, echo 600000")
        #expect(group.perform([.run(attempt("", number: 1))]) == ["outputIsLost"])
    }

    @Test(arguments: [
        ("add a 1", "full"), ("add a 1, reserve", "1"), ("add a 1, take b", "nil"), ("cut, add a 1", "1"),
        ("clear, add a 1", "1"),
    ])
    func `a full disk refuses only what would make the rows grow`(program: String, answer: String) {
        group.run("fill 40")
        group.shortage = GroupFailure(.full, "no room")
        #expect(group.run(program) == [answer])
    }
}
