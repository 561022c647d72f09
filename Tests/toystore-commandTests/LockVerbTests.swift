import Coordinator
import Testing

@testable import CommandSupport
@testable import toystore

/// What `lock` does before it has a command running. `lock.sh` has the rest.
@Suite(.timeLimit(.minutes(1))) struct LockVerbTests {
    @Test(arguments: [
        ["a"], ["a", "--"], ["a", "true"], ["--", "true"], ["--", "echo", "true"], ["", "--", "true"],
        ["a", "b", "--", "true"], [String(repeating: "a", count: 4091), "--", "true"],
        ["a", "--ttl", "4s", "--", "true"], ["a", "--ttl", "2h", "--", "true"], ["a", "-n", "-w", "1", "--", "true"],
        ["a", "-E", "256", "--", "true"], ["a", "-w", "18446744073709551615", "--", "true"],
    ])
    func `a wrong call ends with 2`(_ call: [String]) async {
        #expect(await toystoreProgram(["lock", "--node", "127.0.0.1:1"] + call).status == .usage)
    }

    @Test func `it does not wait for a cluster that it has never reached`() async {
        #expect(await toystoreProgram(["lock", "a", "--node", "127.0.0.1:1", "--", "false"]).status == .cannotServe)
    }

    @Test func `it waits for a majority that is missing from the start`() async throws {
        try await StoringNode.run { node in
            node.refuse(with: .unavailable(required: 2, available: 1, missing: [], outcome: .notApplied))
            let waiter = Task { await node.toystore("lock", "a", "-w", "10m", "--", "false") }
            while node.requests.count <= RetryPolicy.pauses.count + 2 { try await Task.sleep(for: .milliseconds(20)) }
            waiter.cancel()
            #expect(await waiter.value.complaint.contains("which members are missing. The wait goes on."))
        }
    }

    @Test(arguments: [5, 30, 3600])
    func `a renewal can fail, and the command is still killed before the lock expires`(seconds: Int) {
        let schedule = LeaseSchedule(timeToLive: .seconds(seconds))
        let deadlines = schedule.deadlines(renewedAt: .zero)
        #expect(schedule.interval * 2 < deadlines.terminate && deadlines.terminate < deadlines.kill)
        #expect(deadlines.kill < .seconds(seconds - 1))
        #expect(schedule.deadlines(lostAt: .zero, renewedAt: .zero) == .init(terminate: .zero, kill: .seconds(1)))
        #expect(schedule.deadlines(lostAt: deadlines.kill, renewedAt: .zero).kill == deadlines.kill)
    }
}
