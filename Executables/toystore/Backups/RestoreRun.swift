import Backup
import ReplicaHandoff
import StateMachines

/// Carries out the steps of a ``RestoreSession``.
struct RestoreRun {
    private let links: MemberLinks
    private let began = ContinuousClock.now
    private(set) var session: RestoreSession

    init(_ plan: RestorePlan, links: MemberLinks) {
        self.links = links
        session = RestoreSession(plan, into: links.cluster, timeout: links.timeout)
    }

    /// Adds keys to the session's comparison. Writes nothing.
    mutating func compare(_ entries: [TransferEntry]) async throws {
        try await carryOut(session.compare(entries))
    }

    mutating func restore(_ entries: [TransferEntry]) async throws {
        try await carryOut(session.restore(entries))
    }

    private mutating func carryOut(_ first: RestoreSession.Step) async throws {
        var step = first
        while true {
            switch step {
            case .ask(let requests):
                let responses = await links.ask(all: requests, in: session.cluster)
                step = session.handle(responses, at: Instant.zero.advanced(by: ContinuousClock.now - began))
            case .describe(let pause):
                // Members do not announce that they are back, or have learned the ring.
                try await Task.sleep(for: pause)
                step = session.handle(try await links.describe())
            case .done: return
            case .lackQuorum(let failing, let isMoving): throw failure(failing, isMoving: isMoving)
            case .refuse(let refusal): throw refusal
            }
        }
    }

    private func failure(_ failing: [NodeID: String], isMoving: Bool) -> CommandFailure {
        let causes = failing.map { "\n  \(session.cluster.name(of: $0)): \($1)" }.sorted().joined()
        let advice = isMoving ? "Run toystore wait until the partitions have moved" : "See toystore status"
        return CommandFailure(
            .cannotServe,
            """
            the restore has stopped, because it lacks a majority of the replicas of some keys:\(causes)
            What was restored stays. \(advice), and run the command again.
            """)
    }
}
