import StateMachines
import Testing

@testable import RowGroups

/// `snap 1` makes a reader's pin, and `snap 1 5` an archive pin of term 5. `pins` marks the current ones with `=`.
@Suite struct PinTests {
    private static var limits: GroupLimits {
        var limits = GroupLimits.small
        limits.archiveLeaseTicks = 200
        limits.archivePinBytes = 1 << 10
        limits.receiptBytes = 64
        limits.sweepTicks = 8
        return limits
    }

    private let nodes = Nodes(limits)

    init() { nodes.send("fill 200") }

    @Test(arguments: ["set a 1", "set a 1, take a", "drain 1", "cut", "clear", "draft 2, install 2", "giveUp"])
    func `a write outdates a pin, even in its batch`(write: String) {
        #expect(nodes.send(together: ["snap 1, pins", write, "pins"]).last == "1")
    }

    @Test func `a pin stays current while sessions, drafts, other pins and dead pages come and go`() throws {
        nodes.send("drain 200, snap 1 1")
        for program in ["drain 1", "set a 1, fail", "draft 2, select 2, fill 50", "snap 3"] {
            nodes.send(program, at: 1)
        }
        nodes.wait(seconds: 20)
        #expect(try KnownHead(decoding: nodes.head).head?.sessions.all.isEmpty == true)
        #expect(nodes.send("pins").text == "1=" && nodes.hasExactPages)
    }

    @Test func `a head has the second format only while it has a snapshot pin, even without rows`() {
        let empty = Nodes()
        #expect(empty.send("snap 1, pins").text == "1=" && empty.head?.readableBytesView.first == 2)
        empty.send("release 1, pin 2")
        #expect(empty.head?.readableBytesView.first == 1)
    }

    @Test func `the archive has slots of its own`() {
        #expect(nodes.send("snap 1 1, snap 2 1, snap 3 1, pin 4, draft 5, snap 6, snap 7").text == "")
        for program in ["snap 8", "snap 8 1", "release 1, pin 8", "release 4, snap 8 1"] {
            #expect(nodes.send(program).text == "not applied: busy")
        }
        #expect(nodes.hasExactPages)
    }

    @Test(arguments: ["snap 2 4", "release 1, snap 2 4"])
    func `an earlier archiver changes nothing`(program: String) {
        nodes.send("snap 1 5")
        #expect(nodes.send(program).text == "not applied: invalid")
        #expect(nodes.send("snap 3 5, snap 4 6, snap 5, pins").text == "1= 3= 4= 5=")
    }

    @Test(arguments: UInt64(0)..<6)
    func `pins know of writes, and free exactly their own pages without a listing`(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        var limits = Self.limits
        limits.cacheBytes = seed.isMultiple(of: 2) ? 0 : 1 << 20
        let nodes = Nodes(limits)
        nodes.send("fill 300")
        var pins: [(id: Int, isCurrent: Bool)] = []
        var lastID = 0
        func draw() -> String {
            let kind = generator.below(30)
            if kind < 5, !pins.isEmpty {
                return "release \(pins.remove(at: Int(generator.below(UInt64(pins.count)))).id)"
            }
            if kind < 11, pins.count < GroupLimits.copies {
                lastID += 1
                pins.append((lastID, true))
                return "snap \(lastID)"
            }
            pins = pins.map { ($0.id, false) }
            if kind == 11 { return "clear, fill \(generator.below(200))" }
            return "set \(generator.below(300)) \(String(repeating: "x", count: 70)), echo \(kind == 12 ? 300 : 0)"
        }
        for _ in 0..<40 {
            // The sweeper falls behind the swaps.
            nodes.holding = ["0 readPage"]
            for _ in 0...generator.below(3) { nodes.send(together: (0...generator.below(4)).map { _ in draw() }) }
            nodes.holding = []
            let expected = pins.map { "\($0.id)\($0.isCurrent ? "=" : "")" }.joined(separator: " ")
            try #require(nodes.send("pins").text == expected)
            try #require(nodes.hasExactPages)
        }
        nodes.wait(seconds: 30)
        #expect(nodes.hasExactPages && !nodes.log.contains("0 listPages"))
    }

    @Test func `the end of a pin reads only the paths that have changed`() {
        nodes.send("fill 4000")
        nodes.send("snap 1 1")
        nodes.send("set 7 \(String(repeating: "x", count: 600))")
        nodes.log = []
        nodes.send("release 1, snap 2 1")
        #expect(nodes.pages.count > 200 && nodes.hasExactPages)
        #expect((2...24).contains(nodes.log.count { $0 == "0 readPage" }))
    }

    @Test func `the replaced pages of an installed draft go with the pin that was made before`() {
        for program in ["draft 1, select 1, fill 30", "snap 2 1", "install 1", "clear", "release 2"] {
            nodes.send(program)
            nodes.wait(seconds: program == "snap 2 1" ? 0 : 3)
        }
        #expect(nodes.pages.isEmpty && nodes.outcomes.allSatisfy { $0.text == "" })
    }

    @Test func `an archive pin outlasts a cleared group for as long as it is selected`() {
        nodes.send("snap 1 1, clear")
        for _ in 0..<3 {
            nodes.send("fill 200")
            nodes.wait(seconds: 40)
            #expect(nodes.send("select 1, get 7").text == "0123456789")
        }
        nodes.wait(seconds: 40)
        #expect(nodes.send("pins").text == "1")
        nodes.wait(seconds: 11)
        #expect(nodes.send("pins").text == "")
    }

    @Test func `an archive pin runs out in an idle group whose runner has restarted`() {
        nodes.send("snap 1 1, clear")
        let restarted = Nodes(Self.limits)
        restarted.head = nodes.head
        restarted.pages = nodes.pages
        restarted.send("get a")
        restarted.wait(seconds: 70)
        #expect(restarted.head == nil && restarted.pages.isEmpty && restarted.isAtRest)
    }

    @Test func `an archive pin whose pages were rewritten runs out although it is used`() {
        nodes.send("snap 1 1, snap 2")
        nodes.send("fill 200, fill 200")
        for expected in ["1 2", "not applied: expired"] {
            nodes.wait(seconds: 3)
            #expect(nodes.send("select 1, select 2, pins").text == expected)
        }
        #expect(nodes.send("pins").text == "2" && nodes.hasExactPages)
    }

    @Test func `the first refusal ends the archive pins, even if the reserve takes no page`() {
        nodes.send("snap 1 1, clear, snap 2")
        nodes.refusingPages = [nil, .work, .removal]
        #expect(nodes.send("fill 50").text == "not applied: full")
        #expect(nodes.send("snap 3 1").text == "not applied: full")
        #expect(nodes.send("pins").text == "2=" && nodes.pages.isEmpty)
    }

    @Test(arguments: [(0.0, 0.3), (5.0, 2.5)])
    func `a cleared group frees its pages on a full disk without a further write`(idle: Double, delay: Double) {
        nodes.send("snap 1 1")
        nodes.send("clear")
        nodes.wait(seconds: idle)
        #expect(!nodes.pages.isEmpty && nodes.hasExactPages)
        nodes.refusingPages = [nil]
        nodes.wait(seconds: delay)
        #expect(nodes.pages.isEmpty)
    }
}
