import Causality
import Coordinator
import StateMachines
import Testing

@testable import Consensus

@Suite struct BatchRunTests {
    private static let full = RequestFailure.storage("full", outcome: .notApplied)
    /// Writes the program as the value, and returns it.
    private static let interpreter: ProgramInterpreter = { (program, state) throws(RequestFailure) in
        state.value = .init(program)
        return program
    }

    private func object(_ text: String, expiry: UInt64 = 0) -> Object {
        var object = Object()
        object.write(
            .value(ByteBuffer(string: text), contentType: ""), expiry: expiry, timestamp: .zero,
            seeing: .everythingHere, as: actor(9))
        return object
    }

    private func set(_ text: String, _ expiry: Expiry? = .never) -> AtomicOperation {
        AtomicOperation(.set(ByteBuffer(string: text), contentType: "", expiry))
    }

    /// Each program takes `step` nanoseconds.
    private func run(
        _ operations: [AtomicOperation], on object: Object = Object(), at time: CommonTime = CommonTime(100_000),
        refusal: RequestFailure? = nil, step: Int64 = 0, latest: Int64 = .max
    ) -> BatchRun.Result {
        var now = -step
        let basis = BatchRun.Basis(object, actor: actor(1), limits: SiblingLimits())
        let entries = operations.map { Proposal.Entry($0, latest: Instant(nanoseconds: latest)) }
        return BatchRun(entries, on: basis, refusalOfGrowth: refusal).perform(at: time, interpreter: Self.interpreter) {
            now += step
            return Instant(nanoseconds: now)
        }
    }

    @Test func `a run leaves operations to the next batch once it has taken long, or has much output`() {
        let small = Array(repeating: AtomicOperation(.program(ByteBuffer(string: "x"))), count: 10)
        #expect(run(small).responses.count == 10)
        #expect(run(small, step: BatchRun.timeLimit / 4).responses.count == 4)
        #expect(run(small, step: 100 * BatchRun.timeLimit).responses.count == 1)
        let large = AtomicOperation(.program(ByteBuffer(repeating: 0, count: BatchRun.outputByteLimit / 4)))
        #expect(run(Array(repeating: large, count: 10)).responses.count == 4)
    }

    @Test func `a result holds only for the same state and actor, and while none of its operations is late`() {
        let before = object("a")
        let result = run([set("b")], on: before, latest: 50)
        func holds(for copy: Object, as issuer: ActorID = actor(1), at now: Int64 = 50) -> Bool {
            let store = StoreContext(
                actor: issuer, generation: .first, limits: SiblingLimits(), wall: 0, now: Instant(nanoseconds: now))
            return result.holds(for: copy, store)
        }
        var (promised, written) = (before, before)
        promised.merge(Object(promising: Ballot(generation: .first, round: 1, bootID: 1, attempt: 1)))
        written.write(.tombstone, timestamp: .zero, seeing: .everythingHere, as: actor(1))
        #expect(holds(for: before) && holds(for: promised))
        #expect(!holds(for: written) && !holds(for: before, as: actor(1, epoch: 2)) && !holds(for: before, at: 51))
    }

    @Test func `without room, only the operations that make the value larger fail`() {
        let result = run([set("abcd"), set("xyz"), set("x"), set("xy")], on: object("abc"), refusal: Self.full)
        #expect(result.responses.map { $0 == .failed(Self.full) } == [true, false, false, true])
        #expect(result.growth == .shrinks)
        #expect(run([set("")], refusal: Self.full).responses == [.failed(Self.full)])
    }

    @Test func `an earlier expiry and a delete shrink a key, and a later expiry does not`() {
        let growths = [AtomicOperation.Change.expire(.at(milliseconds: 150_000)), .delete, .expire(.never), .none].map {
            run([AtomicOperation($0)], on: object("abc", expiry: 200_000)).growth
        }
        #expect(growths == [.shrinks, .shrinks, .stays, .stays])
    }

    @Test func `a delete may make room even if the proposer has missed the value`() {
        #expect(run([AtomicOperation(.delete)]).mayMakeRoom)
        #expect(run([set("a")], on: object("abc")).mayMakeRoom)
        #expect(!run([set("abc")], on: object("abc")).mayMakeRoom && !run([set("a")]).mayMakeRoom)
    }

    @Test func `while the time is disputed, no expiry is set, and one that may not have come has not`() {
        let (time, lock) = (CommonTime(100_000, .disputed(by: 500_000)), object("first", expiry: 200_000))
        let take = AtomicOperation(.set(ByteBuffer(string: "second"), contentType: "", .never), if: .absent)
        let result = run([take, set("renewed", .after(milliseconds: 5)), set("kept", nil)], on: lock, at: time)
        #expect(result.responses.prefix(2) == [.failed(.preconditionFailed), .failed(.timeIsDisputed)])
        #expect(texts(of: result.object) == ["kept"] && result.object.siblings.first?.expiry == 200_000)
    }

    @Test func `a proposer that has read no other clock neither sets nor judges an expiry`() {
        let (time, busy) = (CommonTime(900_000, .unchecked), KeyResponse.failed(.busy(retryAfterMilliseconds: 100)))
        let judged = run([AtomicOperation(.none)], on: object("first", expiry: 200_000), at: time)
        #expect(judged.responses == [busy] && !judged.hasWritten)
        let written = run([set("a", .after(milliseconds: 5)), set("b")], at: time)
        #expect(written.responses.first == busy && texts(of: written.object) == ["b"])
    }

    @Test func `a reader's time buries a value only if it may be right`() {
        func isBuried(expiry: UInt64, readerTime: UInt64) -> Bool? {
            let result = run([AtomicOperation(.none, readerTime: readerTime)], on: object("first", expiry: expiry))
            if case .failed = result.responses[0] { return nil }
            return result.hasWritten
        }
        #expect(isBuried(expiry: 100_500, readerTime: 100_600) == true)
        #expect(isBuried(expiry: 200_000, readerTime: 100_600) == false)
        #expect(isBuried(expiry: 200_000, readerTime: 3_700_000) == nil)
    }
}
