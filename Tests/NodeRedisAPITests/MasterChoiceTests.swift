import ClusterMessages
import NodeControl
import StateMachines
import Testing

@testable import NodeRedisAPI

/// The member with the number N has the atomic port N. By default it has served since the time N.
@Suite final class MasterChoiceTests {
    private var choice: MasterChoice = MasterChoice()

    init() {
        _ = poll(member(1), member(2), member(3))
    }

    private func member(_ number: Int, _ fitness: Candidate.Fitness = .whole, since: Int? = nil) -> Candidate {
        Candidate(
            endpoint: Endpoint(host: "h", port: number), sentinelPort: 0, fitness: fitness, since: since ?? number)
    }

    /// Returns the event.
    private func poll(_ members: Candidate..., isSettled: Bool = true) -> String? {
        let pairs = members.map { (NodeID(high: 0, low: UInt64($0.endpoint.port)), $0) }
        let event = choice.update(with: Dictionary(uniqueKeysWithValues: pairs), isSettled: isSettled)
        return event.map { "\($0.old.port) to \($0.new.port)" }
    }

    @Test func `a member that returns does not take its clients back`() {
        #expect(poll(member(2), member(3)) == "1 to 2")
        for _ in 0...MasterChoice.holdDown { #expect(poll(member(1, since: 9), member(2), member(3)) == nil) }
        #expect(poll(member(1, since: 9), member(3)) == "2 to 3")
    }

    @Test func `the fittest member is named, and the ID decides a tie`() {
        #expect(poll(member(1, .unready), member(2, .partial), member(3)) == "1 to 3")
        #expect(poll(member(5, .partial, since: 0), member(4, .partial, since: 0), member(3, .cutOff)) == "3 to 4")
    }

    @Test func `the loss of another member is announced once`() {
        #expect(poll(member(1), member(2)) == "3 to 1")
        #expect(poll(member(1), member(2)) == nil)
    }

    @Test func `a node that is being cut off never names itself, and announces the master afterwards`() {
        #expect(poll(member(3), isSettled: false) == nil)
        #expect(poll(member(3, .cutOff)) == nil)
        #expect(choice.master == nil)
        #expect(poll(member(1), member(2), member(3, since: 9)) == "1 to 1")
    }

    @Test func `a member that stays silent delays a failover, but does not prevent it`() {
        for _ in 0..<MasterChoice.patience { #expect(poll(member(2), member(3), isSettled: false) == nil) }
        #expect(poll(member(2), member(3), isSettled: false) == "1 to 2")
    }

    @Test func `a Sentinel without a master does not wait for a silent member`() {
        #expect(poll(member(3, .cutOff)) == nil)
        #expect(poll(member(2), member(3), isSettled: false) == "1 to 2")
    }

    @Test func `after a broken link, a Sentinel waits before it agrees with the others again`() {
        #expect(poll(member(2), member(3)) == "1 to 2")
        for _ in 0..<MasterChoice.holdDown { #expect(poll(member(1), member(2), member(3)) == nil) }
        #expect(poll(member(1), member(2), member(3)) == "2 to 1")
    }

    @Test func `a node is judged by its readiness, and by the members that it reaches`() async {
        let withoutQuorum = Readiness.ready(hasQuorum: false)
        let cases: [(Readiness, Int, Int, Candidate.Fitness)] = [
            (.ready(hasQuorum: true, writeFailure: "full"), 2, 3, .whole), (.notReady("sick"), 3, 3, .unready),
            (withoutQuorum, 1, 2, .cutOff), (withoutQuorum, 1, 3, .cutOff), (withoutQuorum, 2, 5, .cutOff),
            (withoutQuorum, 2, 4, .partial), (withoutQuorum, 3, 5, .partial),
        ]
        for (readiness, reached, count, expected) in cases {
            var members = ClusterTests.members(count)
            for index in reached..<count { members[index].reachable = false }
            let status = ClusterStatus(
                cluster: "toys", epoch: 1, partitions: 8, replicas: 3, self: "01", members: members, transfers: [])
            let fitness = await Candidate.Fitness(readiness) { status }
            #expect(fitness == expected, "\(reached) of \(count)")
        }
    }
}
