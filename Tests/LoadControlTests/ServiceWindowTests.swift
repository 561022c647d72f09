import StateMachines
import Testing

@testable import LoadControl

@Suite final class ServiceWindowTests {
    private static let loop = Turn.eventLoop(PeerAnswers())

    private var window = ServiceWindow(eventLoops: 1)
    private var now = Instant(nanoseconds: 1_000_000_000)

    /// Returns the limit after each round, in which the window is as full as `use` says and threads have these turns.
    private func limits(rounds: Int, use: (Int) -> Int = { $0 }, turns: [(Turn, milliseconds: Int64)] = []) -> [Int] {
        (0..<rounds).map { _ in
            let cost = use(window.limit)
            window.add(cost)
            window.add(-cost)
            now = now.advanced(by: .milliseconds(50))
            for (turn, time) in turns { window.note(turn, lasting: time * 1_000_000, at: now) }
            window.adjust(at: now)
            return window.limit
        }
    }

    @Test(arguments: [(loop, Turn.store), (.store, loop)])
    func `long turns shrink the window to its floor, and it returns when the load ends`(busy: Turn, other: Turn) {
        let turns = [(busy, 20 as Int64)] + Array(repeating: (other, 3), count: 50)
        #expect(limits(rounds: 9, turns: turns) == [96, 72, 54, 40, 30, 22, 16, 16, 16] && window.isCongested)
        #expect(limits(rounds: 12, use: { _ in 1 }).suffix(3) == [16, 128, 128] && !window.isCongested)
    }

    @Test func `a full window grows up to its ceiling while turns are short, but slowly after it has shrunk`() {
        #expect(limits(rounds: 2, turns: [(Self.loop, 3), (Self.loop, 12)]) == [192, 288])
        #expect(limits(rounds: 1, turns: [(Self.loop, 13)]) == [216])
        #expect(limits(rounds: 4) == [216, 216, 243, 273])
        #expect(limits(rounds: 20).last == 4096)
        #expect(limits(rounds: 2, use: { $0 / 4 }) == [3584, 3136])
    }

    @Test func `a long commit halves the window until the next can have ended, unless it is only a slow sync`() {
        #expect(limits(rounds: 1, turns: [(.disk(byteCount: 1 << 20), 500)]) == [192])
        #expect(limits(rounds: 1, turns: [(.disk(byteCount: 2 << 20), 120)]) == [96])
        #expect(limits(rounds: 5) == [96, 96, 96, 96, 108])
    }

    @Test(arguments: [(3, 192), (4, 96)])
    func `it shrinks if most answers come from congested nodes, which it does not pass on`(of4: Int, limit: Int) {
        var answers = PeerAnswers()
        for index in 0..<4 { answers.count(isCongested: index < of4) }
        #expect(limits(rounds: 1, turns: [(.eventLoop(answers), 1)]) == [limit] && !window.isCongested)
    }

    @Test(arguments: [loop, .store])
    func `turns of 2 ms shrink the window only while it hurries, and not to its floor`(busy: Turn) {
        let turns = Array(repeating: (busy, 2 as Int64), count: 10)
        #expect(limits(rounds: 1, turns: turns) == [192] && !window.isCongested)
        window.noteSteadyClient(after: 500_000_000, passes: true, at: now)
        #expect(limits(rounds: 1, turns: turns) == [288])
        window.noteSteadyClient(after: 20_000_000, passes: true, at: now)
        #expect(limits(rounds: 9, turns: turns) == [216, 162, 121, 90, 67, 50, 37, 32, 32] && window.isCongested)
        #expect(limits(rounds: 2, turns: turns) == [32, 36])
    }

    @Test func `a window that hurries returns from its floor`() {
        #expect(limits(rounds: 8, turns: [(Self.loop, 20)]).last == 16)
        window.noteSteadyClient(after: 20_000_000, passes: true, at: now)
        #expect(limits(rounds: 4, turns: Array(repeating: (Self.loop, 2), count: 10)) == [16, 18, 20, 22])
    }

    @Test func `a turn that is longer than a round halves the window`() {
        #expect(limits(rounds: 2, turns: [(Self.loop, 50)]) == [64, 32])
    }

    @Test func `long turns do not shrink a window that is hardly used`() {
        #expect(limits(rounds: 2, use: { _ in 16 }, turns: [(Self.loop, 40)]) == [128, 128])
    }
}
