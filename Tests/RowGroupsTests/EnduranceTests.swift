import StateMachines
import Testing

@testable import RowGroups

/// Requests that wait beyond their timeout of 5 seconds. A lease also has 5 seconds.
@Suite struct EnduranceTests {
    let nodes = Nodes()

    var outcomes: [String] { nodes.outcomes.map(\.text) }

    /// Lets node 1 reach neither the others nor the store.
    func cutOff() {
        nodes.tell(0, .reachChanged(isMemberMissing: true))
        nodes.holding = ["0 answers"]
        nodes.tell(1, .placementChanged { _ in [] })
    }

    func reconnect() {
        nodes.tell(0, .reachChanged(isMemberMissing: false))
        nodes.wait(seconds: 2)
        nodes.holding = []
        nodes.tell(1, .placementChanged { _ in [Nodes.id(0)] })
        nodes.wait(seconds: 1)
    }

    @Test func `waiters outlast minutes without a majority in their order, and other requests fail in time`() {
        nodes.send("take job", at: 1, patience: 600, outlasts: .outage)
        nodes.send("take job", at: 2, patience: 1, outlasts: .outage)
        nodes.isStoreDown = true
        nodes.send("set a 1", outlasts: .busyRunner)
        nodes.wait(seconds: 5.5)
        #expect(outcomes == ["pending", "pending", "not applied: unavailable"])
        nodes.send("take job", patience: 600, outlasts: .outage)
        nodes.wait(seconds: 130)
        nodes.isStoreDown = false
        nodes.wait(seconds: 4)
        for job in ["a", "b"] { nodes.send("set job \(job)") }
        #expect(outcomes == ["a", "nil", "not applied: unavailable", "b", "", ""])
    }

    @Test(arguments: [(true, 60.0, "a"), (false, 60.0, "nil"), (false, 310.0, "unknown: expired")])
    func `a waiter that was cut off learns whether it has taken the row, for sixty leases`(
        wasServed: Bool, seconds: Double, outcome: String
    ) {
        nodes.send("take job", at: 1, patience: 2, outlasts: .outage)
        cutOff()
        if wasServed { nodes.send("set job a") }
        for _ in 0..<Int(seconds / 10) {
            nodes.send("set other")
            nodes.wait(seconds: 10)
        }
        #expect(outcomes[0] == "pending")
        reconnect()
        #expect(outcomes[0] == outcome)
    }

    @Test func `a waiter that is withdrawn in an outage ends, and takes nothing afterwards`() {
        nodes.send("take job", at: 1, patience: 600, outlasts: .outage)
        cutOff()
        nodes.send("take job", at: 1, patience: 600, outlasts: .outage)
        nodes.wait(seconds: 20)
        for request: UInt64 in [0, 1] { nodes.withdraw(request, at: 1) }
        nodes.wait(seconds: 6)
        #expect(outcomes == ["unknown: unavailable", "not applied: withdrawn"])
        reconnect()
        nodes.send("set job a")
        #expect(nodes.send("get job").text == "a")
    }

    @Test func `an overdue waiter that is withdrawn has its timeout to fetch its receipt`() {
        let request = GroupRequest(program: bytes("take job"), patience: .seconds(1), outlasts: .outage)
        var pending = PendingRequest(request, of: 0, at: .zero)
        let late = Instant.zero.advanced(by: .seconds(60))
        pending.withdraw(at: late)
        #expect(pending.deadline == late.advanced(by: request.timeout))
    }

    @Test func `a silent session ends once it is no longer spared`() {
        let head = Batches().head
        var limits = GroupLimits()
        limits.leaseTicks = 4
        var leases = Leases()
        leases.spareSessions(ticks: 8)
        for _ in 0..<7 { leases.tick(with: head, limit: 4) }
        #expect(leases.expired(in: head, limits: limits) == [])
        leases.tick(with: head, limit: 4)
        #expect(leases.expired(in: head, limits: limits) == [1])
    }

    @Test func `a waiter is not in doubt if it meets a frozen runner after its node's session has ended`() {
        nodes.send("set a", at: 1)
        nodes.wait(seconds: 7)
        nodes.holding = ["0 ", "1 asks 0"]
        nodes.send("take job", at: 1, patience: 1, outlasts: .outage)
        nodes.wait(seconds: 3)
        #expect(outcomes[1] == "nil")
    }

    @Test func `a waiter outlasts the absence of the owner that has its page`() {
        nodes.send("fill 100")
        let pages = exchange(&nodes.pages, with: [:])
        nodes.isOwnerDown = true
        nodes.send("take 0", patience: 1, outlasts: .outage)
        nodes.wait(seconds: 10)
        #expect(outcomes[1] == "pending")
        nodes.pages = pages
        nodes.wait(seconds: 1)
        #expect(outcomes[1] == "0123456789")
    }

    @Test func `a waiter does not wait for a damaged group`() {
        nodes.head = bytes("other")
        nodes.send("take job", patience: 600, outlasts: .outage)
        nodes.wait(seconds: 6)
        #expect(outcomes == ["not applied: damaged"])
    }

    @Test(arguments: [(60.0, ["xy", "xyz"]), (130.0, ["not applied: busy", "not applied: busy"])])
    func `a long program gets its output, and those behind it run or are certainly refused`(
        seconds: Double, later: [String]
    ) {
        nodes.send("set a", at: 1)
        nodes.holding = ["0 runs"]
        nodes.send("add a x", at: 1, outlasts: .busyRunner)
        nodes.send("add a y", at: 1, outlasts: .busyRunner)
        nodes.send("add a z", at: 2, outlasts: .busyRunner)
        nodes.send("get a", at: 2)
        nodes.wait(seconds: seconds)
        #expect(outcomes[1] == "pending" && nodes.outcomes[4] == .notApplied(.occupied))
        nodes.holding = []
        nodes.wait(seconds: 1)
        #expect(Array(outcomes[1...3]) == ["x"] + later)
    }

    @Test(arguments: [(300, true), (900, false)])
    func `a batch that runs far longer than any program may is not at work`(seconds: Int, isAtWork: Bool) {
        var activity = Activity()
        for _ in 0..<Int(Duration.seconds(seconds) / GroupLimits().tick) { activity.tick(isRunning: true) }
        #expect(activity.isAtWork == isAtWork)
    }

    @Test func `a runner whose owners do not answer is not at work, and drops what its senders give up`() {
        nodes.send("set a", at: 1)
        nodes.holding = ["0 swapHead"]
        for letter in ["x", "y"] { nodes.send("add a \(letter)", at: 1, outlasts: .busyRunner) }
        nodes.wait(seconds: 6)
        #expect(outcomes == ["", "unknown: unavailable", "unknown: unavailable"])
        nodes.holding = []
        #expect(nodes.send("get a").text == "x")
    }

    @Test(arguments: [("1 asks 0", "pending"), ("0 swapHead", "unknown: unavailable")])
    func `a transfer gives a request more time only if it holds up the pings`(held: String, outcome: String) {
        nodes.send("set a", at: 1)
        nodes.holding = [held]
        nodes.send("add a x", at: 1, outlasts: .busyRunner)
        for _ in 0..<16 {
            nodes.wait(seconds: 0.5)
            nodes.tell(1, .transferring(Nodes.id(0)))
        }
        #expect(outcomes[1] == outcome)
    }

    @Test func `a runner is at work while its pages are written`() {
        var limits = GroupLimits.small
        limits.pageBytes = 64
        let nodes = Nodes(limits)
        nodes.holding = ["0 writePage"]
        nodes.send("fill 100, echo 1", at: 1, outlasts: .busyRunner)
        for _ in 0..<8 {
            nodes.wait(seconds: 2)
            nodes.releaseFirst()
        }
        #expect(nodes.outcomes[0].text == "pending")
        nodes.holding = []
        nodes.wait(seconds: 1)
        #expect(nodes.outcomes[0].text == "x")
    }
}
