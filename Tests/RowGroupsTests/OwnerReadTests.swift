import StateMachines
import Testing

@testable import RowGroups

@Suite struct OwnerReadTests {
    private let nodes = Nodes()

    init() {
        nodes.send("fill 100, set a 1")
        nodes.log = []
    }

    /// Sends reads to node 1 in one turn, and returns their outcomes.
    @discardableResult
    private func read(_ programs: String...) -> [String] {
        for program in programs { nodes.send(program, at: 1, suitsAnyOwner: true) }
        nodes.wait(seconds: 0)
        return nodes.outcomes.suffix(programs.count).map(\.text)
    }

    @Test func `the reads of one turn share a read of the head, and see the last write`() {
        #expect(read("get a", "get 7") == ["1", "0123456789"])
        #expect(nodes.log == ["1 readHead", "1 runs 2", "1 replies", "1 replies"])
        nodes.send("set a 2")
        #expect(read("get a") == ["2"])
    }

    @Test func `a later read has its own read of the head, and does not wait for the earlier one`() {
        nodes.holding = ["1 readHead"]
        #expect(read("get a") + read("get a") == ["pending", "pending"])
        nodes.holding = []
        nodes.wait(seconds: 0)
        #expect(
            nodes.log.prefix(2) == ["1 readHead", "1 readHead"] && nodes.outcomes.suffix(2).map(\.text) == ["1", "1"])
    }

    @Test func `a read that writes goes to the runner, and the others of its batch do not`() {
        #expect(read("get a, add a x", "get a") == ["1x", "1"])
        #expect(nodes.log.count { $0 == "0 swapHead" } == 2 && !nodes.log.contains("1 swapHead"))
    }

    @Test(arguments: [true, false]) func `a node that is sick or not an owner asks the runner`(isSick: Bool) {
        let others = [Nodes.id(0), Nodes.id(2)]
        nodes.tell(1, isSick ? .reachChanged(isMemberMissing: false, isSick: true) : .placementChanged { _ in others })
        #expect(read("get a") == ["1"] && nodes.log.first == "1 asks 0 run")
    }

    @Test func `a page that the own store lacks is left to the runner`() {
        let pages = exchange(&nodes.pages, with: [:])
        nodes.holding = ["1 asks"]
        #expect(read("get 7") == ["pending"])
        (nodes.pages, nodes.holding) = (pages, [])
        nodes.wait(seconds: 0)
        #expect(nodes.outcomes[1].text == "0123456789" && !nodes.log.contains("1 readPage"))
    }

    @Test(arguments: ["1 readHead", "1 runs"]) func `after a slow read, the runner answers for ten seconds`(
        stall: String
    ) {
        nodes.holding = [stall]
        read("get a")
        nodes.wait(seconds: 0.8)
        #expect(nodes.outcomes[1].text == "1" && read("get a") == ["1"])
        nodes.holding = []
        nodes.wait(seconds: 10)
        #expect(nodes.log.count { $0 == "1 replies" } == 2)
        nodes.log = []
        #expect(read("get a") == ["1"] && nodes.log.first == "1 readHead")
    }
}
