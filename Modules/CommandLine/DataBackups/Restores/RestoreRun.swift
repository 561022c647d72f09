import Backup
import ClusterClient
import CommandSupport
import NodeCore
import ReplicaHandoff
import StateMachines

/// Makes a ``RestorePlan``, and carries out the steps of its ``RestoreSession``.
struct RestoreRun {
    let plan: RestorePlan
    private let links: MemberLinks
    private let began = ContinuousClock.now
    private(set) var session: RestoreSession

    /// Asks the cluster what it has, and makes the plan. Throws a `RestoreRefusal` if there is none.
    init(of source: any RestoreSource, choice: RestorePlan.Choice, through links: MemberLinks) async throws {
        let members: [MemberStatus] = try await links.contact.status().members.filter(\.isPresent)
        let contents: RestorePlan.Contents = RestorePlan.Contents(of: members.map { ($0.keys, $0.tombstones) })
        // Again, and after the numbers: the cluster may have become empty by reaping while the backup was read.
        let cluster: ClusterDescription = try await links.describe()
        let plan: RestorePlan = try source.plan(into: cluster, with: contents, choice: choice)
        self.init(plan, into: cluster, through: links)
    }

    init(_ plan: RestorePlan, into cluster: ClusterDescription, through links: MemberLinks) {
        self.plan = plan
        self.links = links
        session = RestoreSession(
            plan, into: cluster, quarantineMember: links.cluster.reporter, timeout: links.timeout)
    }

    /// Adds keys to the session's comparison. Writes nothing.
    mutating func compare(_ entries: [TransferEntry]) async throws {
        try await carryOut(session.compare(entries))
    }

    /// Throws a `RestoreRefusal` if the comparison of all keys forbids the restore.
    func checkComparison() throws(RestoreRefusal) {
        try plan.check(session.comparison)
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
                try links.checkAccess(to: requests.map(\.member))
                step = session.membersAnswered(responses, at: Instant.zero.advanced(by: ContinuousClock.now - began))
            case .describe(let pause):
                // Members do not announce that they are back, or have learned the ring.
                try await Task.sleep(for: pause)
                step = session.clusterDescribed(try await links.describe())
            case .done: return
            case .lackQuorum(let failing, let isMoving): throw failure(failing, isMoving: isMoving)
            case .stopForReaping: throw Self.hasReaped
            }
        }
    }

    private static let hasReaped: CommandFailure = CommandFailure(
        .usage,
        """
        the restore has stopped, because the cluster has begun to reap tombstones, so deleted keys could come back. \
        Run the command again with --revive to restore the rest too, or with --no-revive to quarantine it.
        """)

    private func failure(_ failing: [NodeID: String], isMoving: Bool) -> CommandFailure {
        let causes = failing.map { "\n  \(session.cluster.name(of: $0)): \($1)" }.sorted().joined()
        let advice = isMoving ? "Run toystore wait until the partitions have moved" : "See toystore status"
        return CommandFailure(
            .cannotServe,
            """
            the restore has stopped, because it lacks a majority of the replicas of some keys:\(causes)
            \(advice), and run the command again.
            """)
    }
}
