import StateMachines
import Testing

@testable import AccessControl

/// How ledgers spread between members.
@Suite struct SyncTests {
    private let a: NodeID = TestNode.a
    private let b: NodeID = TestNode.b
    private let c: NodeID = TestNode.c
    private let old: AccessLedger = AccessLedger(.allowed, tokens: [1])
    private let new: AccessLedger = AccessLedger(.allowed, revoking: [1])

    @Test func `a node asks each member until that has its ledger, and then falls silent`() {
        var node = TestNode(stored: new)
        #expect(node.receive(.members([a: "a", b: "b", c: "c"])) == [.ask(b, new), .ask(c, new)])
        #expect(node.miss(b) + node.hear(old, from: c) + node.wait(milliseconds: 999) == [])
        #expect(node.machine.nextDeadline == Instant.zero.advanced(by: .seconds(1)))
        #expect(node.wait(milliseconds: 1) == [.ask(b, new), .ask(c, new)])
        #expect(node.hear(new, from: b) + node.hear(new, from: c) == [])
        #expect(node.machine.nextDeadline == nil)
    }

    @Test func `a new member is asked, and a removed one is not asked again`() {
        var node = TestNode(stored: old)
        #expect(node.receive(.members([a: "a", b: "b"])) == [.ask(b, old)])
        #expect(node.receive(.members([a: "a", c: "c"])) == [.ask(c, old)])
        #expect(node.miss(b) + node.hear(old, from: c) + node.wait(milliseconds: 5000) == [])
    }

    @Test func `a former member asks the members once a second`() {
        var node = TestNode(inStepWith: old)
        #expect(node.receive(.members([b: "b", c: "c"])) == [.ask(b, old), .ask(c, old)])
        #expect(node.hear(old, from: b) + node.hear(old, from: c) + node.wait(milliseconds: 999) == [])
        #expect(node.wait(milliseconds: 1) == [.ask(b, old), .ask(c, old)])
    }

    @Test func `a change takes effect at once, and is confirmed when it is on disk`() {
        var node = TestNode(inStepWith: old)
        #expect(node.receive(.asked(old, call: 6)) == [.reply(old, call: 6)])
        #expect(node.receive(.asked(new, call: 7)) == LedgerSync.Effect.spread(new))
        #expect(node.receive(.stored(isOnDisk: true)) == [.reply(new, call: 7)])
    }

    @Test func `a write that began before a change does not confirm it`() {
        var node = TestNode(stored: AccessLedger())
        #expect(node.receive(.asked(old, call: 1)) == [.adopt(old), .store(old)])
        #expect(node.receive(.asked(new, call: 2)) == [.adopt(new)])
        #expect(node.receive(.stored(isOnDisk: true)) == [.reply(old, call: 1), .store(new)])
        #expect(node.receive(.stored(isOnDisk: true)) == [.reply(new, call: 2)])
    }

    @Test func `a node with a full disk replies with what it has stored, and tries again`() {
        var node = TestNode(stored: old)
        #expect(node.receive(.asked(new, call: 7)) == [.adopt(new), .store(new)])
        #expect(node.receive(.stored(isOnDisk: false)) == [.reply(old, call: 7)])
        #expect(node.wait(milliseconds: 999) == [])
        #expect(node.wait(milliseconds: 1) == [.store(new)])
        #expect(node.receive(.stored(isOnDisk: true)) == [])
        #expect(node.machine.nextDeadline == nil)
    }

    @Test func `a restored member gets a change that this node has only in memory`() {
        var node = TestNode(inStepWith: old)
        _ = node.receive(.asked(new, call: 1)) + node.receive(.stored(isOnDisk: false))
        #expect(node.hear(new, from: b) + node.hear(new, from: c) == [])
        #expect(node.receive(.asked(old, call: 2)) == [.reply(old, call: 2), .ask(b, new), .ask(c, new)])
    }

    @Test func `a member is asked again at once if the ledger has changed during its exchange`() {
        var node = TestNode(stored: old)
        _ = node.receive(.members([a: "a", b: "b", c: "c"]))
        #expect(node.hear(new, from: b) == [.adopt(new), .store(new)])
        #expect(node.hear(old, from: c) == [.ask(c, new)])
    }

    @Test func `at most 1024 calls and 1024 commands wait`() {
        var node = TestNode(inStepWith: old)
        _ = node.receive(.asked(new, call: 0))
        #expect((1..<1024).flatMap { node.receive(.asked(new, call: $0)) } == [])
        #expect(node.receive(.asked(new, call: 1024)) == [.reply(old, call: 1024)])
        #expect((0..<1024).flatMap { _ in node.run(.report) } == [])
        let silent = ["b": "no answer in time", "c": "no answer in time"]
        #expect(node.run(.report) == [.answer(.refused, new, reason: "too many commands are running", silent: silent)])
    }
}
