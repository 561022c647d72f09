import ClusterBackup
import CommandSupport
import ReplicaSync
import Ring
import StateMachines

/// Brings back the keys of lost partitions, which clients can neither read nor write until the loss is accepted.
///
/// The copies keep their versions. So a later write that a hint has saved stays, and a repetition changes nothing.
struct LostKeys {
    private let links: MemberLinks
    private let ring: HashRing

    /// Returns `nil` unless the cluster has lost partitions.
    init?(through links: MemberLinks) {
        let cluster: ClusterDescription = links.cluster
        guard cluster.membership.lostPartitions(of: cluster.configuration.partitions) != nil else { return nil }
        (self.links, ring) = (links, cluster.makeRing())
    }

    func contains(_ key: ByteBuffer) -> Bool {
        ring.lostPartitions?.contains(ring.partition(of: ring.tokenSpace.token(of: key))) == true
    }

    func restore(_ entries: [TransferEntry]) async throws {
        guard !entries.isEmpty else { return }
        var session: RestoreSession = RestoreSession(ofNewWritesTo: links.cluster, timeout: links.timeout)
        try await links.carryOut(session.restore(entries), of: &session)
        guard !session.tally.tooLarge.isEmpty else { return }
        throw CommandFailure(
            .cannotServe, "cannot restore \(Quantity.keys(session.tally.tooLarge.count)), which no node can store.")
    }
}
