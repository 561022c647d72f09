import StateMachines
import Testing

@testable import RowGroups

@Suite final class LedgerTests {
    let worker = ProgramPurpose.bookkeeping(kind: "worker", bytesPerJob: 10)
    let producer = ProgramPurpose.bookkeeping(kind: "producer", bytesPerJob: 10)
    var ledger = ReserveLedger()

    /// Returns how many of some equal programs are admitted.
    @discardableResult
    func admit(_ growth: Int, _ purpose: ProgramPurpose, times: Int = 1, from part: ReservePart? = .work) -> Int {
        (0..<times).count { _ in ledger.admit(growth, for: purpose, from: part, allowance: 800) }
    }

    @Test func `a producer that keeps trying gets its allowance, and nothing of what workers free`() {
        #expect(admit(100, producer, times: 50) == 8)
        for _ in 0..<200 {
            admit(-100, .work(jobs: 1))
            #expect(admit(100, producer, times: 3) == 0)
            #expect(admit(110, worker) == 1)
        }
    }

    @Test func `a large job that was taken while there was room can be written back once`() {
        admit(-50_000, .work(jobs: 1), from: nil)
        #expect(admit(50_000, worker, times: 2) == 1)
    }

    @Test(arguments: [(1000, 1), (5000, 0)])
    func `the room for a large job outlasts a batch of small ones, and then fades`(others: Int, admitted: Int) {
        admit(-500_000, .work(jobs: 1))
        for _ in 0..<others {
            admit(-100, .work(jobs: 1))
            admit(100, worker)
        }
        #expect(admit(500_000, worker) == admitted)
    }

    @Test func `a worker gets over a refusal`() {
        #expect(admit(1000, worker) == 0)
        admit(-1000, .work(jobs: 1))
        #expect(admit(1000, worker) == 1)
    }

    @Test func `neither earlier removals nor ever new kinds give unlimited room`() {
        admit(-1_000_000, .data, from: nil)
        #expect(admit(800, producer, times: 10) == 4)
        let large = (0..<3).map { admit(3200, .bookkeeping(kind: "\($0)", bytesPerJob: 0)) }
        let small = (3..<300).map { admit(100, .bookkeeping(kind: "\($0)", bytesPerJob: 0), times: 2) }
        #expect(large == [1, 0, 0])
        #expect(small.reduce(0, +) == 125)
    }

    @Test func `the part for removals is only lent to workers`() {
        #expect(admit(1, worker, from: .removal) == 0)
        #expect(admit(801, .work(jobs: 1), from: .removal) == 0)
        #expect(admit(50, .work(jobs: 1), times: 9, from: .removal) == 2)
        admit(-50, .data, from: .removal)
        #expect(admit(50, .work(jobs: 1), times: 9, from: .removal) == 1)
        #expect(admit(5000, .removal, from: .removal) == 1)
    }

    @Test func `a producer gets a new allowance once there has been room, and not after a pause`() {
        let nodes = Nodes()
        let value = String(repeating: "x", count: 20_000)
        nodes.send("set a")
        nodes.isFull = true
        #expect(nodes.send("set b \(value), echo 1, book").text == "x")
        nodes.wait(seconds: 300)
        #expect(nodes.isAtRest)
        #expect(nodes.send("set c \(value), echo 1, book").text == "not applied: full")
        nodes.isFull = false
        nodes.wait(seconds: 3)
        nodes.send("fill 20")
        nodes.isFull = true
        #expect(nodes.send("set c \(value), echo 1, book").text == "x")
    }

    @Test func `the part for removals takes back the jobs that were taken, and one of an earlier runner`() {
        #expect(admit(50_000, .writeBack, times: 2, from: .removal) == 1)
        #expect(admit(-50_000, .pop, times: 100, from: .removal) == 100)
        #expect(admit(50_100, .writeBack, times: 200, from: .removal) == 100)
    }

    @Test(arguments: [1, 30])
    func `workers that only hold jobs are refused a pop, and never a write-back`(workers: Int) {
        for _ in 0..<500 {
            let pops = admit(-100, .pop, times: workers, from: .removal)
            #expect(admit(130, .writeBack, times: pops, from: .removal) == pops)
        }
        #expect(admit(-100, .pop, from: .removal) == 0)
        #expect(admit(-130, .work(jobs: 1), times: workers, from: .removal) == workers)
        #expect(admit(-100, .pop, from: .removal) == 1)
    }

    @Test(arguments: [ProgramPurpose.work(jobs: 0), .release(members: 1)])
    func `a lock comes and goes without feeding a producer for ever`(removal: ProgramPurpose) throws {
        var produced = 0
        for _ in 0..<2000 {
            try #require(admit(25, worker) == 1, "the lock is refused after \(produced) bytes of the producer")
            admit(-25, removal)
            produced += 20 * admit(20, producer)
        }
        #expect(produced < 20 * 800)
        #expect(admit(50, .bookkeeping(kind: "heartbeat", bytesPerJob: 0)) == 1)
    }

    @Test func `a retry gets the room of its job, and a producer that keeps trying does not`() {
        admit(-100, .work(jobs: 1))
        admit(120, .writeBack)
        admit(-120, .work(jobs: 1))
        #expect(admit(110, .enqueue, times: 9) == 1)
        for _ in 0..<50 {
            admit(-100, .work(jobs: 1))
            #expect(admit(100, .enqueue, times: 3) == 0)
        }
    }
}
