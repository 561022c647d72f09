import ClusterMessages
import Testing

@Suite struct ClusterHealthTests {
    private var status = Self.status(of: 3)

    private static func status(of count: Int) -> ClusterStatus {
        let members = (1...count).map { number in
            MemberStatus(
                id: "\(number)", name: "n\(number)", address: "n\(number):7400", http: "", zone: "", weight: 100,
                state: "up", reachable: true, partitionsOwned: 8, partitionsHeld: 8, answered: true, keys: 0, bytes: 0,
                hintsPending: 0, version: "0.3.0")
        }
        return ClusterStatus(
            cluster: "toys", epoch: 1, partitions: 8, replicas: 3, self: "1", members: members, transfers: [])
    }

    private var kinds: [String] { ClusterHealth.problems(in: status).map(\.kind) }
    private var messages: [String] { ClusterHealth.problems(in: status).map(\.message) }

    @Test mutating func `former members and a node that waits for admission are not problems`() {
        #expect(kinds == [])
        (status.members[1].state, status.members[1].reachable, status.members[1].answered) = ("removed", false, false)
        (status.members[2].state, status.members[2].answered) = ("waiting", false)
        #expect(kinds == [])
    }

    @Test mutating func `the reports of all members count, the most urgent first, and each once`() {
        status.members[0].problems = [HealthProblem(.reaping, "a"), HealthProblem(.split, "b")]
        status.members[1].problems = [
            HealthProblem(.split, "b"), HealthProblem(kind: "of-a-later-release", message: "c"),
        ]
        status.members[2].problems = [HealthProblem(.damage, "d")]
        #expect(messages == ["c", "b", "d", "a"])
    }

    @Test mutating func `a member that is down is named once, and a broken link between two others is named too`() {
        status.members[1].problems = [HealthProblem(.unreachable, "n2 cannot reach n3")]
        #expect(messages == ["n2 cannot reach n3"])
        (status.members[2].reachable, status.members[2].answered) = (false, false)
        #expect(messages == ["n3 cannot be reached: start or remove it"])
    }

    @Test mutating func `a missing answer counts only if the member was asked`() {
        status.members[2].answered = false
        #expect(messages == ["no answer from n3"])
        #expect(ClusterHealth.problems(in: status, expectsAnswers: false).isEmpty)
    }

    @Test mutating func `moving partitions differ from a departure that is held back`() {
        status.members[0].partitionsMissing = 1
        status.members[1].state = "leaving"
        status.members[2].heldBack = true
        #expect(kinds == ["stuck", "moving", "moving"])
    }

    @Test mutating func `a cluster whose members were all removed does not pass`() {
        for index in 0..<3 { status.members[index].state = "removed" }
        #expect(kinds == ["quorum"])
    }

    @Test mutating func `many problems of one kind do not hide those of another`() {
        status = Self.status(of: 100)
        for index in 0..<100 { status.members[index].problems = [HealthProblem(.damage, "\(index)")] }
        status.members[99].state = "joining"
        #expect(kinds == Array(repeating: "damage", count: 8) + ["moving"])
        #expect(messages.contains("and 93 more problems of the kind damage"))
    }
}
