import StateMachines
import Testing

@testable import RowGroups

@Suite struct DeferralTests {
    let nodes = Nodes()

    init() {
        for node in 1...2 { nodes.send("set a 0", at: node) }
        nodes.log = []
    }

    @Test(arguments: [("get a", "1"), ("add a 2", "12")])
    func `the next request takes a deferred one along, and sees its write`(program: String, output: String) {
        #expect(nodes.send("set a 1", at: 1, isDeferred: true) == nil)
        #expect(nodes.send(program, at: 2).text == output)
        #expect(nodes.log.count { $0 == "0 swapHead" } == 1)
    }

    @Test func `deferred requests run when the first has waited for its time`() {
        for _ in 0..<2 {
            #expect(nodes.send("add a 1", at: 1, isDeferred: true) == nil)
            nodes.wait(seconds: 0.11)
        }
        #expect(nodes.outcomes.suffix(2).map(\.text) == ["01", "011"])
    }

    @Test func `no request is deferred while a program waits`() {
        nodes.send("take b", at: 2, patience: 9)
        nodes.send("set b 1", at: 1, isDeferred: true)
        #expect(nodes.outcomes[2].text == "1")
    }

    @Test func `a deferred request outlasts its sender's connection`() {
        nodes.send("set a 1", at: 1, isDeferred: true)
        nodes.holding = ["1 "]
        nodes.tell(0, .lost(Nodes.id(1)))
        #expect(nodes.send("get a", at: 2).text == "1")
    }
}
