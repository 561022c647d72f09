import Causality
import Coordinator
import Hashing
import PlantedBugs
import Ring
import StateMachines
import Storage

extension ClusterView {
    /// Returns the token of a get's key if the local copy alone is the response, so that the get does not need a shard.
    /// Returns `nil` if a ``RequestShard`` has to decide, which includes every get that would fail.
    ///
    /// That holds only in a cluster of one that holds every partition. With more members, a shard also counts the
    /// requests, for which transfers pause.
    ///
    /// - Parameter read: The R of a request that does not have its own.
    package func tokenForDirectRead(of request: GetRequest, defaultingTo read: QuorumSize) -> UInt64? {
        guard hasEverythingAlone, (1...RequestLimits.keyBytes).contains(request.key.readableBytes),
            request.options.flawOfRead(owners: 1) == nil, (request.options.read ?? read).resolved(owners: 1) == 1
        else { return nil }
        return ring.tokenSpace.token(of: request.key).value
    }

    /// Returns the copy with which this node can answer a peer's read by "the same", without a shard. Returns `nil` if
    /// it has a doubt, because that answer is evidence of a vote.
    func knownCopy(
        withHash hash: UInt64, at token: Token, under placement: PlacementView, _ generation: ReapGeneration
    ) -> KnownCopy? {
        let partition: PartitionID = ring.partition(of: token)
        guard generation.overlaps(self.generation), placement.fingerprint == ring.replicas(of: partition).fingerprint,
            placement.epoch == ring.epoch && !isCatchingUp(partition) || PlantedBug.doubtedCopyMatches.isPlanted
        else { return nil }
        return KnownCopy(hash: hash, forgettings: standing.forgettings)
    }
}
