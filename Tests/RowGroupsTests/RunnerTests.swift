import StateMachines
import Testing

@testable import RowGroups

@Suite struct RunnerTests {
    static let full = GroupFailure(.full, "no room")

    let nodes = Nodes()
    let caller = GroupCaller(node: Nodes.id(1))
    var runner = GroupRunner()
    var context = GroupContext(limits: .small, seed: 0)

    var answers: [GroupAnswer.Kind] {
        context.effects.compactMap { if case .answer(let answer, _) = $0 { answer.kind } else { nil } }
    }

    @Test(arguments: [(0, 0, 16_384), (1 << 20, 0, 32), (1 << 20, 9, 16)])
    mutating func `a runner takes limited jobs and bytes, and half as many waiters`(
        size: Int, patience: Int, limit: Int
    ) {
        let job = question(.run(attempt(String(repeating: "p", count: size), patience: patience)))
        for _ in 0...limit { runner.handle(job, of: caller, &context) }
        #expect(answers == [.declined(.busy)])
    }

    @Test mutating func `a batch has a limited number of jobs and acknowledgements`() throws {
        runner.handle(question(.ping, acknowledging: 33_000), of: caller, &context)
        for _ in 0..<1100 { runner.handle(question(.run(attempt("p"))), of: caller, &context) }
        runner.advance(&context)
        for read in context.takeCalls() { runner.handle(.read(nil), of: read.number, &context) }
        runner.advance(&context)
        guard case .run(let batch) = context.effects.last else { throw GroupFailure.timeout }
        #expect([batch.jobs.count, batch.chores.acknowledged.count] == [1024, 32_768])
    }

    @Test mutating func `a job does not run after its sender has given up`() {
        runner.handle(question(.run(attempt("p"))), of: caller, &context)
        context.now = context.now.advanced(by: .seconds(5))
        runner.tick(&context)
        runner.advance(&context)
        #expect(answers == [.declined(.occupied)] && runner.isIdle)
    }

    @Test mutating func `a commit writes sixteen pages at a time, with the reserve if the disks are full`() {
        let group = Batches()
        group.limits.pageBytes = 64
        group.shortage = Self.full
        var commit = Commit(
            group.batch([.run(attempt("fill 100, reserve"))]), isHeadKnown: true, isFresh: false, &context)
        _ = commit.handle(commit.batch.perform(interpreter: Nodes.interpret) { _ in nil }, &context)
        #expect(context.takeCalls().map(\.reserve) == [ReservePart?](repeating: .removal, count: 16))
    }

    @Test(arguments: [true, false])
    mutating func `a missing page is fetched from all owners, or else the head is read atomically`(isFound: Bool) throws
    {
        let group = Batches()
        group.run("fill 20")
        let top = try #require(group.head.trees.tops.first)
        var commit = Commit(group.batch([]), isHeadKnown: true, isFresh: false, &context)
        _ = commit.handle(BatchResult(group: bytes("g"), kind: .needsPage(top)), &context)
        for value in [nil, group.head.encoded, isFound ? group.pages[top.name] : nil] {
            for read in context.takeCalls() { _ = commit.handle(.read(value), of: read.number, &context) }
        }
        #expect(Array(commit.batch.fetched.found.keys) == (isFound ? [top] : []))
        #expect(context.takeCalls().map(\.call) == (isFound ? [] : [.readHead(isAtomic: true)]))
    }

    @Test mutating func `a commit ignores the result of a call that an earlier process has made`() {
        var earlier = GroupContext(limits: .small, seed: 1)
        var commit = Commit(Batches().batch([]), isHeadKnown: false, isFresh: false, &context)
        let outcome = commit.handle(.read(nil), of: earlier.nextCall(), &context)
        #expect(outcome == nil)
    }

    @Test func `a head that cannot be read is not taken for an empty one`() {
        nodes.head = bytes("other")
        #expect(nodes.send("get a").text == "not applied: damaged")
    }

    @Test(arguments: [StoreResult.failed(.timeout, isCertain: false), .failed(full, isCertain: false), .read(nil)])
    func `a swap that may have been applied interrupts its jobs, and a sweep follows`(result: StoreResult) {
        nodes.send("set a", at: 1)
        nodes.swapResults = [result]
        nodes.send("add a x", at: 1)
        nodes.wait(seconds: 1)
        #expect(nodes.log.contains("0 answers interrupted") && nodes.log.contains("0 listPages"))
        #expect(nodes.outcomes[1].text == "x")
    }

    @Test func `a batch that the reserve cannot take fails after some pauses, and its pages are deleted`() {
        nodes.send("set a")
        nodes.swapResults = Array(repeating: .failed(Self.full, isCertain: true), count: 6)
        #expect(nodes.send("fill 20, reserve").text == "pending" && nodes.log.contains("0 deletePage"))
        nodes.wait(seconds: 4)
        #expect(nodes.outcomes[1].text == "not applied: full" && nodes.pages.isEmpty)
    }

    @Test func `a worker waits until compaction has made room in the reserve`() {
        nodes.send("set a")
        nodes.refusingPages = [nil, .work]
        #expect(nodes.send("fill 20, echo 1, work").text == "pending")
        nodes.refusingPages = [nil]
        nodes.wait(seconds: 0.3)
        #expect(nodes.outcomes[1].text == "x")
    }

    @Test func `once a page has been refused, a head takes no data until a page fits again`() {
        nodes.send("set a")
        nodes.refusingPages = [nil]
        #expect(nodes.send("fill 20").text == "not applied: full")
        nodes.wait(seconds: 3)
        #expect(nodes.send("add a 1").text == "not applied: full")
        nodes.refusingPages = []
        nodes.wait(seconds: 3)
        #expect(nodes.send("add a 1").text == "1" && nodes.pages.isEmpty)
    }

    @Test func `a runner that takes over sweeps, and begins again if that swap fails`() {
        nodes.send("fill 20")
        nodes.tell(1, .placementChanged { _ in [Nodes.id(1)] })
        nodes.send("get a", at: 1)
        nodes.swapResults = [.failed(.timeout, isCertain: true)]
        nodes.wait(seconds: 2)
        #expect(nodes.log.count { $0 == "1 listPages" } == 2)
    }

    @Test func `a waiter gets a row that another runner has written`() {
        nodes.send("take job", patience: 9)
        nodes.tell(1, .placementChanged { _ in [Nodes.id(1)] })
        nodes.send("set job a", at: 1)
        nodes.wait(seconds: 0.25)
        #expect(nodes.outcomes[0].text == "a")
    }

    @Test func `after a lost connection, the runner dismisses a waiter and its sender turns to the next`() {
        nodes.send("take job", at: 1, patience: 9)
        nodes.holding = ["0 answers"]
        nodes.tell(0, .lost(Nodes.id(1)))
        nodes.send("set job a")
        #expect(nodes.send("get job").text == "a")
        nodes.tell(1, .lost(Nodes.id(0)))
        nodes.wait(seconds: 0.1)
        #expect(nodes.outcomes[0].text == "a")
    }

    @Test func `a runner ends leases only after it has been the preferred one for their whole time`() {
        nodes.send("pin 1")
        nodes.holding = ["0 "]
        nodes.tell(2, .placementChanged { _ in [Nodes.id(1)] })
        nodes.send("get a", at: 2)
        nodes.wait(seconds: 6)
        nodes.tell(1, .placementChanged { _ in [Nodes.id(1)] })
        nodes.wait(seconds: 4)
        #expect(nodes.send("select 1, get a", at: 1).text == "nil")
    }

    @Test func `the end of a lease that has lost its swap is repeated in the same tick`() {
        nodes.send("set a, take a")
        nodes.swapResults = [.outdated]
        for _ in 0..<40 where !nodes.swapResults.isEmpty { nodes.wait(seconds: 0.25) }
        #expect(nodes.swapResults.isEmpty && nodes.head == nil)
    }

    @Test func `a silent sender without a session is forgotten`() {
        var leases = Leases()
        leases.use(1)
        for age in [1, 2, 0] {
            leases.tick(with: nil, limit: 2)
            #expect(leases.age(of: 1) == age)
        }
    }
}
