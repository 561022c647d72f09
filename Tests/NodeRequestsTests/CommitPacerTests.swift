import NodeRequests
import StateMachines
import Testing

@Suite struct CommitPacerTests {
    private var pacer = CommitPacer()

    /// Returns the time between the beginnings of the last of some commits and the next one, in microseconds.
    private mutating func interval(after commits: Int, of count: Int, lag: Int64) -> Int64 {
        let began = Instant(nanoseconds: 1 << 40)
        var next = began
        for _ in 0..<commits { next = pacer.nextCommit(afterOneOf: count, begunAt: began, lag: lag * 1000) }
        return (began.nanoseconds(to: next) + 500) / 1000
    }

    @Test(arguments: [(0, 0), (100, 0), (150, 400), (350, 2000), (725, 5000), (1_000_000, 5000)] as [(Int64, Int64)])
    mutating func `commits are as far apart as the lag asks for, up to a limit`(lag: Int64, expected: Int64) {
        let found = interval(after: 400, of: 20, lag: lag)
        #expect(found == expected)
    }

    @Test mutating func `a lone client on a busy node waits for no pause, from its second commit on`() {
        let found = [(400, 20), (1, 1), (1, 1), (100, 1)].map { interval(after: $0, of: $1, lag: 350) }
        #expect(found == [2000, 2000, 0, 0])
    }

    @Test mutating func `no pause follows a commit with work that only the write thread can do`() {
        let found = [(400, 20), (1, 0)].map { interval(after: $0, of: $1, lag: 350) }
        #expect(found == [2000, 0])
    }

    @Test mutating func `one stall of an idle loop gives only a short pause, which ends soon`() {
        let found = [(400, 30), (1, 10_000_000), (10, 30)].map { interval(after: $0, of: 20, lag: $1) }
        #expect(found[0] == 0 && (1..<500).contains(found[1]) && found[2] == 0)
    }
}
