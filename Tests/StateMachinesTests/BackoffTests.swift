import StateMachines
import Testing

@Suite struct BackoffTests {
    @Test func `delays double up to the limit, and half of each is random`() {
        for seed in UInt64(0)..<500 {
            var generator = SeededGenerator(seed: seed)
            var backoff = Backoff()
            for attempt in 0..<80 {
                let whole = attempt < 7 ? Duration.milliseconds(50 << attempt) : .seconds(5)
                let delay = backoff.fail(base: .milliseconds(50), limit: .seconds(5), using: &generator)
                #expect(delay <= whole && delay >= whole / 2, "seed \(seed), attempt \(attempt)")
            }
            backoff.reset()
            let first = backoff.fail(base: .milliseconds(50), limit: .seconds(5), using: &generator)
            #expect(first <= .milliseconds(50), "seed \(seed)")
        }
    }

    @Test func `the longest delays do not overflow`() {
        var generator = SeededGenerator(seed: 1)
        var backoff = Backoff()
        for _ in 0..<70 {
            let delay = backoff.fail(base: .seconds(Int64.max), limit: .seconds(Int64.max), using: &generator)
            #expect(delay > .zero)
        }
    }
}
