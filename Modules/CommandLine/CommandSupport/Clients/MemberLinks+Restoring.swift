import Causality
import ClusterBackup
import ClusterClient
import Coordinator
import NodeControl
import ReplicaSync
import Ring
import StateMachines

extension MemberLinks {
    /// Applies some puts of one key in their order, although they exceed the limits of writes. Only an administrator
    /// may do that. It ignores their preconditions, and `purpose` completes the error message “cannot …”.
    ///
    /// The puts become the writes of a new actor, and reach the owners as one copy. So each gets all of them or none.
    package func merge(_ puts: [PutRequest], to purpose: String) async throws(CommandFailure) {
        guard let key = puts.first?.key else { return }
        let read: GetRequest = GetRequest(key: key, options: RequestOptions(sloppy: false))
        let latest: HybridTimestamp? = try await bulk.attempt(to: purpose) { (client) async throws(ClientFailure) in
            try await client.perform(read).values.map(\.written).max()
        }
        let cluster: ClusterDescription = try await bulk.describeCluster()
        let issuer: NodeID = NodeID(high: .random(in: 1...(.max)), low: .random(in: 1...(.max)))
        let object: Object = Object(of: puts, by: issuer, after: latest, at: cluster.time)
        var session: RestoreSession = RestoreSession(ofNewWritesTo: cluster, timeout: timeout)
        do {
            try await carryOut(session.restore([TransferEntry(key: key, object: object)]), of: &session)
        } catch {
            throw CommandFailure(error, to: purpose)
        }
        guard session.tally.tooLarge.isEmpty else {
            let reason: String = "together with those of the key, no node can store them"
            throw CommandFailure(
                .cannotServe, "cannot \(purpose): the values exceed the limits of writes, and \(reason).")
        }
        let needsAllOwners: Bool =
            switch puts[0].options.write {
            case .all: true
            case .count(let count): count > cluster.configuration.replicas / 2 + 1
            default: false
            }
        guard session.tally.incomplete.isEmpty || !needsAllOwners else {
            throw CommandFailure(.cannotServe, "cannot \(purpose): not all owners have stored it. See toystore status.")
        }
    }

    /// Carries out the steps of one batch of a session.
    package func carryOut(_ first: RestoreSession.Step, of session: inout RestoreSession) async throws {
        let began: ContinuousClock.Instant = .now
        var step = first
        while true {
            switch step {
            case .ask(let requests):
                let responses = await ask(all: requests, in: session.cluster)
                try checkAccess(to: requests.map(\.member))
                step = session.membersAnswered(responses, at: Instant.zero.advanced(by: ContinuousClock.now - began))
            case .describe(let pause):
                // Members do not announce that they are back, or have learned the ring.
                try await Task.sleep(for: pause)
                step = session.clusterDescribed(try await describe())
            case .done: return
            case .lackQuorum(let failing, let isMoving):
                throw Self.failure(failing, isMoving: isMoving, in: session.cluster)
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

    private static func failure(_ failing: [NodeID: String], isMoving: Bool, in cluster: ClusterDescription)
        -> CommandFailure
    {
        let causes = failing.map { "\n  \(cluster.name(of: $0)): \($1)" }.sorted().joined()
        let advice = isMoving ? "Run toystore wait until the partitions have moved" : "See toystore status"
        return CommandFailure(
            .cannotServe,
            """
            the restore has stopped, because it lacks a majority of the replicas of some keys:\(causes)
            \(advice), and run the command again.
            """)
    }
}
