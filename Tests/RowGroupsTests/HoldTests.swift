import StateMachines
import Testing

@testable import RowGroups

@Suite struct HoldTests {
    private let nodes = Nodes()

    init() { nodes.send("set a 0") }

    @Test func `writes wait from the pin to the confirmation, and keep their order`() {
        #expect(
            nodes.send(together: ["add a 1", "snap 1, hold 7", "add a 2", "get a"]) == ["01", "", "pending", "01"])
        #expect(nodes.send("add a 3", at: 1, isDeferred: true) == nil)
        #expect(nodes.send(together: ["pins, unhold 7", "add a 4"]) == ["1=", "01234"])
    }

    @Test func `a hold writes nothing, and a held program does not run with each read`() {
        nodes.log = []
        for program in ["pins, hold 7", "set a 1", "get a", "get a"] { nodes.send(program) }
        #expect(Set(nodes.log) == ["0 runs 1", "0 readHead", "0 replies"])
        #expect(nodes.log.count { $0 == "0 runs 1" } == 4)
    }

    @Test func `a new sender can pin and fill a draft meanwhile, and both snapshots have to end the hold`() {
        nodes.send("snap 1, hold 7")
        nodes.send("set a 1")
        #expect(nodes.send("snap 2, hold 8, draft 3, select 3, fill 50", at: 2).text == "")
        nodes.send("pins, unhold 7")
        #expect(nodes.send("pins, unhold 8").text == "1= 2=")
        #expect(nodes.send("get a").text == "1")
    }

    @Test func `holds do not add up`() {
        nodes.send("hold 7")
        nodes.send("add a 1, hold 9")
        nodes.send("add a 2")
        nodes.wait(seconds: 0.149)
        nodes.send(together: ["unhold 7", "hold 8"])
        #expect(nodes.outcomes[3] == nil)
        nodes.wait(seconds: 0.002)
        #expect(nodes.outcomes[3].text == "012")
    }

    @Test func `the longest hold ends in time, and its sender stays with the runner`() {
        nodes.send("freeze 60")
        nodes.send("add a 1", at: 1)
        nodes.wait(seconds: 1.99)
        #expect(nodes.outcomes[2] == nil)
        nodes.wait(seconds: 0.02)
        #expect(nodes.outcomes[2].text == "01" && !nodes.log.contains("1 swapHead"))
    }

    @Test func `a program that fails holds nothing, and one with steps ends before a held one`() {
        nodes.send("hold 7, fail")
        #expect(nodes.send("add a 1; hold 7; add a 2").text == "01")
    }

    @Test func `a woken waiter is held, and still comes first`() {
        nodes.send("take b", at: 1, patience: 9)
        nodes.send("set b 1, snap 1, hold 7")
        nodes.send("take b", at: 2, patience: 9)
        #expect(nodes.send("pins, unhold 7").text == "1=")
        #expect(nodes.outcomes[1].text == "1" && nodes.outcomes[3] == nil)
    }

    @Test func `a held write can be withdrawn, and outlasts the failure of a later batch`() {
        for program in ["hold 7", "add a 1"] { nodes.send(program) }
        nodes.send("add a 2", at: 1)
        nodes.withdraw(2, at: 0)
        nodes.swapResults = [.failed(.busy, isCertain: true)]
        nodes.send("snap 1")
        nodes.send("unhold 7")
        #expect(nodes.outcomes[2...4].map(\.text) == ["not applied: withdrawn", "02", "not applied: busy"])
    }
}
