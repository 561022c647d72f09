import Coordinator
import RedisCommands
import StateMachines
import Testing

@testable import RedisScripts

@Suite struct TimeShareTests {
    /// Few instructions, each of which compares a megabyte. It would run for seconds.
    private static let slow = "local s = ('\\0'):rep(1e6) local t = s .. 'x' for i = 1, 1000 do local _ = s < t end"

    private func batch(wall: UInt64 = 1, work: Int = 0) -> ProgramState {
        ProgramState(nil, wall: wall, valueByteLimit: 100, work: work)
    }

    @Test func `no script begins once its batch has used the time of one`() throws {
        var (share, state) = (TimeShare(limit: 5_000), batch())
        share.record(4_990, hasHitLimit: false, on: &state)
        #expect(try share.allowance(on: state, earlierWork: state.work) == 5_000)
        share.record(10, hasHitLimit: false, on: &state)
        #expect(throws: TimeShare.busy) { try share.allowance(on: state, earlierWork: 1) }
        #expect(try share.allowance(on: batch(), earlierWork: 0) == 5_000)
    }

    @Test func `a transaction that has used that time itself is not asked to try again`() {
        let failure = #expect(throws: RequestFailure.self) {
            try TimeShare(limit: 5_000).allowance(on: batch(work: 600), earlierWork: 100)
        }
        #expect(failure?.description.contains("Split it") == true)
    }

    @Test func `runaway scripts leave little time to those of other keys, until the commit ends`() throws {
        var share = TimeShare(limit: 5_000)
        for (wall, allowance) in [(1, 5_000), (2, 5_000), (2, 100)] as [(UInt64, Int)] {
            var state = batch(wall: wall)
            share.record(2_500, hasHitLimit: true, on: &state)
            #expect(try share.allowance(on: batch(wall: wall), earlierWork: 0) == allowance)
        }
        #expect(try share.allowance(on: batch(wall: 3), earlierWork: 0) == 5_000)
    }

    @Test func `slow instructions end a script, and the next slow one of the commit is asked to try again`() throws {
        let key = try Key(share: TimeShare(limit: 20_000_000))
        #expect(key.refusal(of: Self.slow)?.contains("needs more than 20 ms, and had no effect") == true)
        #expect(key.refusal(of: Self.slow) == TimeShare.busy.description)
    }

    @Test func `of a full batch of runaway scripts, few run`() {
        let program = Program([.script(script(Self.slow))]).encoded()
        var state = batch(wall: 7)
        let failures = (0..<1_024).map { _ in
            #expect(throws: RequestFailure.self) { try RedisInterpreter.run(program, &state) }
        }
        #expect(failures.first != TimeShare.busy && failures.dropFirst().allSatisfy { $0 == TimeShare.busy })
        #expect(state.work * 10 >= TimeShare.standardLimit)
    }

    @Test func `the replies of a batch of scripts are bounded`() {
        let step = Program.Step.script(script("return redis.call('get', KEYS[1])"))
        let (program, size) = (Program([step]).encoded(), 1 << 20)
        var state = ProgramState(.init(ByteBuffer(repeating: 0, count: size)), wall: 9, valueByteLimit: size)
        let outputs = (0..<1_024).count { _ in (try? RedisInterpreter.run(program, &state)) != nil }
        #expect((2..<20).contains(outputs))
    }

    @Test func `small commands leave the time of their batch to scripts`() throws {
        let program = Program([.command([ByteBuffer(string: "incr"), ByteBuffer(string: "k")])]).encoded()
        var state = batch(work: 7)
        _ = try RedisInterpreter.run(program, &state)
        #expect(state.work == 7)
    }
}
