import ClusterBackup
import ClusterClient
import ClusterMessages
import CommandSupport
import ReplicaSync
import StateMachines

/// Makes a ``RestorePlan``, and carries out the steps of its ``RestoreSession``.
struct RestoreRun {
    let plan: RestorePlan
    private let links: MemberLinks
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
        try await links.carryOut(session.compare(entries), of: &session)
    }

    /// Throws a `RestoreRefusal` if the comparison of all keys forbids the restore.
    func checkComparison() throws(RestoreRefusal) {
        try plan.check(session.comparison)
    }

    mutating func restore(_ entries: [TransferEntry]) async throws {
        try await links.carryOut(session.restore(entries), of: &session)
    }
}
