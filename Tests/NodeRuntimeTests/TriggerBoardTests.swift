import ClusterMessages
import GroupKinds
import StateMachines
import Testing

@testable import TableEngine

@Suite struct TriggerBoardTests {
    private func problems(of triggers: TriggerStanding..., after seconds: Int = 0) -> [String] {
        var board = TriggerBoard()
        board.note(triggers, in: TableGroup.logs[0], at: .zero)
        return board.problems(at: Instant.zero.advanced(by: .seconds(seconds))).map(\.message)
    }

    private func trigger(
        lag: Int = 0, isRunning: Bool = true, hasStream: Bool = true, hasMissed: Bool = false, gaps: UInt64 = 0
    )
        -> TriggerStanding
    {
        TriggerStanding(
            table: "orders", name: "mail\ner", isRunning: isRunning, hasStream: hasStream, lag: .seconds(lag),
            gaps: gaps,
            hasMissedRecords: hasMissed)
    }

    @Test func `a trigger is a problem if it is behind, has missed records, or runs without a stream`() {
        #expect(problems(of: trigger(lag: 600), trigger(isRunning: false, hasStream: false)).isEmpty)
        #expect(
            problems(of: trigger(lag: 601))
                == ["table orders: the trigger mail?er is more than ten minutes behind: look at its output"])
        #expect(problems(of: trigger(isRunning: false, hasMissed: true)).first?.contains("not running") == true)
        #expect(problems(of: trigger(hasStream: false)).first?.contains("does not have a stream") == true)
    }

    @Test func `a report that is not renewed runs out`() {
        #expect([39, 40].map { problems(of: trigger(lag: 601), after: $0).count } == [1, 0])
    }

    @Test func `a problem is not lost among a hundred triggers with more lag`() {
        var board = TriggerBoard()
        board.note(
            Array(repeating: trigger(lag: 5), count: 100) + [trigger(hasMissed: true)], in: TableGroup.logs[0],
            at: .zero)
        #expect(board.triggers(at: .zero).count == 100 && board.problems(at: .zero).count == 1)
    }

    @Test(arguments: ["orders", "order"]) func `a token learns only the names of its own tables`(visible: String) {
        var status = ClusterStatus(
            cluster: "c", epoch: 1, partitions: 8, replicas: 1, self: "", members: [], transfers: [], notes: [])
        status.problems = [HealthProblem(ofTrigger: "mailer", of: "orders", "is behind")]
        status.keepTables { $0 == visible }
        #expect(status.problems?.map { $0.message.contains("orders") } == [visible == "orders"])
    }

    @Test func `a gap that a running trigger has passed is a problem for ten minutes`() {
        var board = TriggerBoard()
        let counts = stride(from: 0, through: 630, by: 30).map { seconds in
            let now = Instant.zero.advanced(by: .seconds(seconds))
            board.note([trigger(gaps: seconds == 0 ? 3 : 4)], in: TableGroup.logs[0], at: now)
            return board.problems(at: now).count
        }
        #expect(counts == [0] + Array(repeating: 1, count: 20) + [0])
    }
}
