import StateMachines
import Testing

@testable import RowGroups

@Suite struct PlaneTests {
    let nodes = Nodes()

    @Test func `the first write gets a ticket, a further one takes one swap, and a read one read`() {
        nodes.send("set a 1", at: 1)
        let write = ["1 asks 0 run", "0 runs 1", "0 swapHead", "0 answers done", "1 replies"]
        #expect(nodes.log == ["1 asks 0 renew", "0 readHead", "0 runs 1", "0 swapHead", "0 answers renewed"] + write)
        nodes.log = []
        nodes.send("set a 2", at: 1)
        #expect(nodes.send("get a").text == "2")
        #expect(nodes.log == write + ["0 runs 1", "0 readHead", "0 replies"])
    }

    @Test func `requests that arrive during a swap share the next one, and their receipts go`() throws {
        nodes.send("set a")
        (nodes.holding, nodes.log) = (["0 swapHead"], [])
        for number in 1...4 { nodes.send("add a \(number)") }
        nodes.holding = []
        #expect(nodes.send("add a 5").text == "12345")
        #expect(nodes.log.filter { $0 != "0 replies" } == ["0 runs 1", "0 swapHead", "0 runs 4", "0 swapHead"])
        nodes.send("add a 6")
        #expect(try KnownHead(decoding: nodes.head).head?.sessions.receiptCount == 1)
    }

    @Test(arguments: ["0 answers", "0 swapHead", "1 asks 0"])
    func `a write is applied once and gets its reply, wherever its runner stalls`(stall: String) {
        nodes.send("set a", at: 1)
        nodes.holding = [stall, "0 answers"]
        #expect(nodes.send("add a x", at: 1).text == "pending")
        nodes.wait(seconds: 2.5)
        #expect(nodes.outcomes[1].text == "x")
        // This drops the receipt, before the first runner goes on.
        nodes.send("add a y", at: 1)
        nodes.holding = []
        nodes.wait(seconds: 1)
        #expect(nodes.send("get a").text == "xy")
    }

    @Test func `an output without room in the head outlasts its runner, and then leaves no page`() {
        var limits = GroupLimits.small
        limits.receiptBytes = 2
        let (nodes, job) = (Nodes(limits), String(repeating: "0123456789", count: 30_000))
        nodes.send("set a \(job)", at: 1)
        nodes.holding = ["0 answers"]
        nodes.send("take a", at: 1)
        nodes.wait(seconds: 3)
        #expect(nodes.outcomes[1].text == job)
        nodes.send("set b", at: 1)
        #expect(nodes.pages.isEmpty)
    }

    @Test func `the refusal of a large change names the setting`() {
        var limits = GroupLimits.small
        limits.programBytes = 10_000
        limits.programAdvice = "see --setting"
        let reason = Nodes(limits).send("fill 1000")?.failure?.reason
        #expect(reason == "the change has more than 10000 bytes: change less at once (see --setting)")
    }

    @Test func `the receipt of an output above 64 MiB has all of it`() throws {
        var limits = GroupLimits()
        limits.programBytes = .max
        let reader = PageReader(cache: PageCache(byteLimit: 0)) { _ in nil }
        let outputs = LargeOutputs(rows: GroupRows(GroupTrees(), version: 0, reader: reader, limits: limits))
        let request = RequestID(sender: 1, number: 1)
        try outputs.add(ByteBuffer(repeating: 7, count: 65 << 20), of: request)
        #expect(try outputs.output(of: request)?.readableBytes == 65 << 20)
    }

    @Test func `neither end takes the other for silent while a large message is under way`() {
        nodes.send("take a", at: 1, patience: 60)
        nodes.holding = ["1 asks 0"]
        nodes.log = []
        for _ in 1...6 {
            nodes.wait(seconds: 0.5)
            nodes.tell(0, .transferring(Nodes.id(1)))
            nodes.tell(1, .transferring(Nodes.id(0)))
        }
        nodes.holding = []
        nodes.send("set a x")
        #expect(nodes.outcomes[0].text == "x")
        #expect(!nodes.log.contains { $0.hasSuffix(" renew") || $0.hasPrefix("1 runs") }, "\(nodes.log)")
    }

    @Test func `the first of thousands of writes wakes its waiter`() {
        nodes.send("take a", at: 1, patience: 9)
        nodes.send("set a x" + String(repeating: ", set b", count: 5000))
        #expect(nodes.outcomes[0].text == "x")
    }

    @Test func `waiters run between the steps of a program, which ends before one that fails or waits`() {
        nodes.send("take a", at: 1, patience: 9)
        #expect(nodes.send("add a x; get a; add b y; set b z, fail; add b !").text == "xnily")
        #expect(nodes.outcomes[0].text == "x")
        #expect(nodes.send("add b z; take c; add b !").text == "yz")
        // Without a ticket, it also ends before its first write.
        #expect(nodes.send("get b; add b !").text == "yz")
        #expect(nodes.send("get b").text == "yz")
    }

    @Test(arguments: ["take a", "clear"])
    func `a removal wakes those who ask for it`(removal: String) {
        nodes.send("set a 1")
        #expect(nodes.send("outlast a", patience: 9).text == "pending")
        nodes.send(removal)
        #expect(nodes.outcomes[1].text == "a")
    }

    @Test func `waiters leave room for the write that wakes them`() {
        var program = bytes("take a")
        program.writeRepeatingByte(0, count: 12 << 20)
        nodes.holding = ["0 runs"]
        for client in 0..<3 {
            nodes.outcomes.append(nil)
            nodes.tell(
                0,
                .requested(
                    GroupRequest(program: program, patience: .seconds(9)), group: nodes.group, client: UInt64(client)))
        }
        nodes.send("set a 1")
        #expect(nodes.outcomes.map(\.text) == ["pending", "pending", "not applied: busy", "pending"])
    }

    @Test func `on a full disk rows can be removed, and not added until there is room`() {
        nodes.send("set a 1, set b 2")
        nodes.isFull = true
        #expect(nodes.send("take a", at: 1).text == "1")
        #expect(nodes.send("set c 3").text == "not applied: full")
        nodes.wait(seconds: 3)
        #expect(nodes.send("add b 2").text == "not applied: full")
        nodes.isFull = false
        nodes.wait(seconds: 3)
        #expect(nodes.send("add b 2").text == "22")
    }

    @Test func `a write that has timed out does not overtake a later one`() {
        nodes.send("set a", at: 1)
        nodes.holding = ["1 asks", "1 readHead"]
        nodes.send("set a old", at: 1)
        nodes.wait(seconds: 6)
        #expect(nodes.outcomes[1].text == "unknown: unavailable")
        nodes.holding = ["1 asks 0"]
        nodes.send("set a new", at: 1)
        nodes.wait(seconds: 3)
        nodes.holding = []
        nodes.wait(seconds: 1)
        #expect(nodes.send("get a").text == "new")
    }

    @Test func `waiters keep their order through a failover, and waiting writes nothing`() {
        for node in [2, 1, 2] {
            nodes.send("take job", at: node, patience: 600)
            nodes.wait(seconds: 0.1)
        }
        nodes.log = []
        nodes.wait(seconds: 20)
        #expect(nodes.send("take job", at: 1).text == "nil")
        #expect(!nodes.log.contains("0 swapHead"))
        nodes.holding = ["0 "]
        for node in [1, 2] { nodes.tell(node, .placementChanged { _ in [Nodes.id(1)] }) }
        nodes.wait(seconds: 1)
        nodes.log = []
        for job in ["a", "b", "c"] { nodes.send("set job \(job)", at: 1) }
        #expect(nodes.outcomes.prefix(3).map(\.text) == ["a", "b", "c"])
        #expect(nodes.log.count { $0 == "1 swapHead" } == 3)
    }

    @Test func `a waiter takes nothing once its patience is over, its client is gone or its node is silent`() {
        nodes.send("set b 1, take job", patience: 1)
        nodes.send("take job", at: 1, patience: 60)
        nodes.send("take job", at: 2, patience: 60)
        nodes.withdraw(1, at: 1)
        nodes.holding = ["2 "]
        nodes.wait(seconds: 0.99)
        #expect(nodes.outcomes.map(\.text) == ["pending", "not applied: withdrawn", "pending"])
        nodes.wait(seconds: 0.02)
        #expect(nodes.outcomes[0].text == "nil")
        nodes.wait(seconds: 1)
        nodes.send("set job a")
        #expect([nodes.send("get job").text, nodes.send("get b").text] == ["a", "nil"])
    }

    @Test(arguments: [true, false])
    func `a waiter that is withdrawn as its runner dies learns whether it has taken the row`(wasServed: Bool) {
        nodes.send("take job", at: 1, patience: 60)
        nodes.holding = ["0 answers"]
        if wasServed { nodes.send("set job a") }
        nodes.holding = ["0 ", "1 asks 0"]
        nodes.withdraw(0, at: 1)
        nodes.tell(2, .placementChanged { _ in [Nodes.id(2)] })
        nodes.send("set job b", at: 2)
        nodes.wait(seconds: 3)
        #expect(nodes.outcomes[0].text == (wasServed ? "a" : "not applied: withdrawn"))
        #expect(nodes.send("get job", at: 2).text == "b")
    }

    @Test func `without a majority, reads, writes and waiters fail with the reason`() {
        nodes.send("take job", at: 1, patience: 600)
        nodes.isStoreDown = true
        nodes.send("get a")
        nodes.send("set a 1", at: 2)
        nodes.wait(seconds: 5.5)
        #expect(nodes.outcomes == Array(repeating: .notApplied(GroupFailure(.unavailable, "no majority")), count: 3))
    }

    @Test(arguments: [
        ("nonsense", "invalid"), ("careless 2097153", "tooLarge"), ("fill 1000", "tooLarge"),
        ("set \(String(repeating: "k", count: 8193))", "tooLarge"), ("pin 1, select 1, set a 3", "invalid"),
        ("pin 1, install 1", "invalid"), ("pin 1, draft 1", "invalid"), ("select 1", "expired"),
        ("pin 1, pin 2, pin 3, pin 4, pin 5", "busy"), ("careless 2097153, nonsense", "tooLarge"),
        ("echo 16777217", "tooLarge"),
    ])
    func `a program that fails has no effect`(program: String, failure: String) {
        var limits = GroupLimits.small
        if program.hasPrefix("fill") { limits.programBytes = 10_000 }
        let nodes = Nodes(limits)
        nodes.send("set a 1")
        let before = nodes.head
        #expect(nodes.send("set a 2, \(program)").text == "not applied: \(failure)")
        #expect(nodes.head == before && nodes.pages.isEmpty)
    }

    @Test(arguments: [nil, bytes("other")])
    func `a lost page fails only the programs that need it, and the group can be cleared`(rest: ByteBuffer?) {
        nodes.send("fill 100, set a 1")
        for name in nodes.pages.keys { nodes.pages[name] = rest }
        nodes.log = []
        #expect(nodes.send("get 0").text == "not applied: damaged")
        #expect(
            nodes.log == [
                "0 runs 1", "0 readPage", "0 readHead", "0 readPage", "0 readHead", "0 runs 1", "0 readHead",
                "0 replies",
            ])
        #expect(nodes.send("get a").text == "1")
        #expect(nodes.send("clear, get 0").text == "nil")
        nodes.wait(seconds: 2)
        #expect(nodes.pages.isEmpty)
    }

    @Test func `replaced pages are deleted without a listing`() throws {
        for program in ["fill 200", "fill 100", "clear, fill 30"] {
            nodes.send(program)
            nodes.wait(seconds: 1)
            #expect(try GroupCensus(head: nodes.head) { nodes.pages[$0] }.present == Set(nodes.pages.keys))
        }
        #expect(!nodes.pages.isEmpty && !nodes.log.contains("0 listPages"))
    }

    @Test func `a pin lasts while it is read, and a draft shows only once it is installed`() {
        nodes.send("fill 100")
        nodes.send("pin 1, clear, draft 2, select 2, fill 100, set 0 restored")
        for _ in 0..<4 {
            nodes.wait(seconds: 4)
            #expect(nodes.send("get 0").text == "nil")
            #expect(nodes.send("select 2, select 1, get 0").text == "0123456789")
        }
        #expect(nodes.send("install 2, get 0").text == "restored")
        nodes.wait(seconds: 6)
        #expect(nodes.send("select 1").text == "not applied: expired")
    }

    @Test func `a group whose rows were removed leaves neither a head, nor a page, nor a timer`() {
        nodes.send("fill 200, pin 1", at: 1)
        nodes.send("drain 200", at: 2)
        #expect(!nodes.pages.isEmpty)
        nodes.wait(seconds: 15)
        #expect(nodes.head == nil && nodes.pages.isEmpty && nodes.isAtRest)
    }

    @Test func `reads do not keep the head of an empty group`() {
        nodes.send("pin 1")
        #expect(nodes.head != nil)
        for _ in 0..<15 {
            nodes.send("get a")
            nodes.wait(seconds: 1)
        }
        #expect(nodes.head == nil)
        #expect(nodes.send("set a 1, get a").text == "1")
    }

    @Test func `a sweep spares the pages of later versions, which a head that has gone back may regain`() throws {
        nodes.send("set a 1")
        let id = try #require(try KnownHead(decoding: nodes.head).head?.id)
        let names = [(id, 99), (id, 3), (id + 1, 99)].map { PageName(head: $0, version: $1, number: 0) }
        for name in names { nodes.pages[name] = bytes("page") }
        nodes.tell(0, .sweepIsDue(group: bytes("g")))
        nodes.wait(seconds: 1)
        #expect(Array(nodes.pages.keys) == [names[0]])
    }

    @Test func `after a change of the runner and back, the sweeps end and no old receipt stays`() throws {
        for runner in [0, 1, 0] {
            nodes.tell(1, .placementChanged { _ in [Nodes.id(runner)] })
            nodes.send("fill 50", at: 1)
            nodes.wait(seconds: 0.25)
        }
        #expect(try KnownHead(decoding: nodes.head).head?.sessions.receiptCount == 1)
        for tick in 0..<32 {
            if tick == 16 { nodes.log = [] }
            nodes.send("set a 1", at: 1)
            nodes.wait(seconds: 0.25)
        }
        #expect(!nodes.log.contains { $0.hasSuffix("listPages") })
    }

    @Test func `a page that only an absent owner may have is not called lost, and disturbs no waiter`() {
        nodes.send("take job", patience: 60)
        nodes.send("fill 100")
        (nodes.pages, nodes.isOwnerDown) = ([:], true)
        #expect(nodes.send("get 0").text == "not applied: unavailable")
        #expect(nodes.outcomes[0] == nil && !nodes.log.contains("0 asks 1 renew"))
    }

    @Test func `idle groups make room for others`() {
        for number in 0..<4100 {
            nodes.group = key(number)
            nodes.send("get a")
        }
        #expect(nodes.outcomes.allSatisfy { $0.text == "nil" })
    }

    @Test func `a node whose groups all have work refuses a further one`() {
        nodes.tell(0, .placementChanged { _ in [] })
        for number in 0...4096 {
            nodes.group = key(number)
            nodes.send("get a")
        }
        #expect(nodes.outcomes.suffix(2).map(\.text) == ["pending", "not applied: busy"])
        #expect(nodes.send("get a", at: 1).text == "not applied: busy")
    }

    @Test func `a group that is in use keeps its ticket`() {
        for _ in 0..<5 {
            nodes.send("set a", at: 1)
            nodes.wait(seconds: 4)
        }
        #expect(nodes.log.count { $0 == "1 asks 0 renew" } == 1)
    }

    @Test func `a request has limits on its program, its group's name and its times`() {
        nodes.holding = ["0 runs"]
        #expect(nodes.send(String(repeating: "x", count: GroupLimits.messageBytes + 1)).text == "not applied: tooLarge")
        nodes.group = ByteBuffer(repeating: 0, count: GroupLimits.nameBytes + 1)
        #expect(nodes.send("get a").text == "not applied: tooLarge")
        let request = GroupRequest(program: ByteBuffer(), patience: .seconds(Int.max), timeout: .seconds(Int.max))
        #expect(request.patience == GroupRequest.longestWait && request.timeout == GroupRequest.longestWait)
    }

    @Test func `a read that turns out to write gets a ticket`() {
        #expect(nodes.send("get a, add a x").text == "x")
    }
}
