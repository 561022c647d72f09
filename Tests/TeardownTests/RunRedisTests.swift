import Histories
import StateMachines
import Testing

@testable import Teardown

/// The checkers of the workloads at the atomic Redis port accept good histories, and name the rule that bad ones break.
@Suite struct RunRedisTests {
    private func push(_ job: Int, _ outcome: RedisCall.Outcome = .done) -> RedisCall {
        RedisCall(action: .push, number: job, outcome: outcome)
    }

    private func got(_ action: RedisCall.Action, _ values: Int...) -> RedisCall {
        RedisCall(action: action, values: values)
    }

    private func rule(_ calls: RedisCall...) -> Invariant? { JobChecker.check(calls)?.invariant }

    @Test func `a job is popped, moved or waiting, and one with an unknown outcome may be absent`() {
        #expect(rule(push(1), push(2), got(.pop, 1), got(.move, 2), got(.readTaken, 2)) == nil)
        #expect(rule(push(1, .unknown), push(2, .unknown), push(3, .notApplied), got(.readWaiting, 2)) == nil)
    }

    @Test func `a lost job is found`() {
        #expect(rule(push(1)) == .noJobLost)
        #expect(rule(push(1, .unknown), got(.move, 1)) == .noJobLost)
        #expect(rule(push(1), got(.move), got(.readTaken, 1)) == .noJobLost)
        #expect(rule(push(1), RedisCall(action: .pop, outcome: .notApplied)) == .noJobLost)
    }

    @Test func `a worker without a reply excuses one job`() {
        let pop: RedisCall = RedisCall(action: .pop, outcome: .unknown)
        let move: RedisCall = RedisCall(action: .move, outcome: .unknown)
        #expect(rule(push(1), pop) == nil)
        #expect(rule(push(1), push(2), pop) == .noJobLost)
        #expect(rule(push(1), move, got(.readTaken, 1)) == nil)
        #expect(rule(push(1), move) == .noJobLost)
    }

    @Test func `a job that appears twice is found`() {
        #expect(rule(push(1), got(.pop, 1), got(.pop, 1)) == .noJobTwice)
        #expect(rule(push(1), got(.move, 1), got(.move, 1), got(.readTaken, 1)) == .noJobTwice)
        #expect(rule(push(1), got(.pop, 1), got(.readWaiting, 1)) == .noJobTwice)
        #expect(rule(push(1), got(.move, 1), got(.readTaken, 1, 1)) == .noJobTwice)
    }

    @Test func `a job that was refused or never pushed is found`() {
        #expect(rule(push(1, .notApplied), got(.pop, 1)) == .noJobInvented)
        #expect(rule(got(.readWaiting, 1)) == .noJobInvented)
    }

    @Test func `a transfer that was lost, repeated, refused or applied in part is found`() {
        func broken(_ journal: [Int], applied: [Int]? = nil) -> Invariant? {
            TransferChecker.check([
                RedisCall(action: .transferByMulti, number: 1),
                RedisCall(action: .transferByScript, number: 2, outcome: .unknown),
                RedisCall(action: .transferByScript, number: 3, outcome: .notApplied),
                RedisCall(action: .readJournal, values: journal),
                RedisCall(action: .readAccounts, values: AccountTransfer.balances(after: applied ?? journal)),
            ])?.invariant
        }
        #expect(broken([1]) == nil)
        #expect(broken([2, 1]) == nil)
        for journal: [Int] in [[2], [1, 1], [1, 3], [1, 4]] { #expect(broken(journal) == .transfersApplyOnce) }
        #expect(broken([1, 2], applied: [1]) == .transfersApplyOnce)
    }

    private var run: RunDescription {
        var options: RunOptions = RunOptions(seed: 1)
        options.redisWorkloads = [.jobs, .transfers]
        return RunDescription(ToystoreSystem(program: "node"), options)
    }

    private func verdict(_ events: RunEvent...) throws -> Invariant? {
        let judge: RunJudge = RunJudge(run)
        for event in events { _ = try judge.handle(event, at: 0) }
        return judge.violation?.invariant
    }

    @Test func `a run fails with another sum, a lost job, a wrong reply, or without any success`() throws {
        #expect(try verdict(.redis(got(.readAccounts, 5, -5))) == nil)
        #expect(try verdict(.redis(got(.readAccounts, 0, -5))) == .sumIsKept)
        #expect(try verdict(.redis(push(1)), .phase(.audit)) == .noJobLost)
        #expect(try verdict(.redis(push(1, .unexpected))) == .failuresAreTyped)
        #expect(try verdict(.redis(push(1, .notApplied)), .phase(.audit)) == .goodput)
    }

    @Test func `the reply determines the outcome`() {
        let cases: [(RESPValue, RedisCall.Outcome)] = [
            (.array([.number(-1), .number(1), .number(1)]), .done), (.error("EXECABORT no"), .notApplied),
            (.error("UNCERTAIN no"), .unknown), (.error("ERR no"), .unexpected), (.null, .unexpected),
            (.array([.number(-1), .error("REFUSED no"), .number(1)]), .unexpected),
        ]
        for (reply, outcome) in cases {
            var call: RedisCall = RedisCall(action: .transferByMulti)
            call.end(with: reply)
            #expect(call.outcome == outcome, "\(reply)")
        }
    }

    @Test(arguments: [false, true])
    func `a record names the workloads`(isAtomic: Bool) throws {
        var description: RunDescription = run
        description.options.isAtomic = isAtomic
        var bytes: ByteBuffer = ByteBuffer()
        description.encode(into: &bytes)
        #expect(try RunDescription(decoding: &bytes) == description)
    }
}
