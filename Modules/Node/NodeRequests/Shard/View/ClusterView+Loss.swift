import Coordinator
import Hashing
import Ring
import StateMachines

/// The plain keys of a lost partition fail until an operator accepts the loss, because its new owners would answer as
/// if the keys had never existed. Groups are restored through requests for their keys, so they mind a loss themselves.
extension ClusterView {
    /// Returns the failure of every request for a key, or `nil` unless the key is in a lost partition.
    package func loss(of key: ByteBuffer) -> RequestFailure? {
        guard let lost = ring.lostPartitions, !ClosedKeys.contains(key) else { return nil }
        let partition: PartitionID = ring.partition(of: ring.tokenSpace.token(of: key))
        return lost.contains(partition) ? .loss(of: partition) : nil
    }

    /// Returns the first lost one of some partitions that can have keys with a prefix.
    package func firstLoss(among partitions: some Sequence<PartitionID>, forPrefix prefix: ByteBuffer) -> PartitionID? {
        guard let lost = ring.lostPartitions, !ClosedKeys.contains(prefix) else { return nil }
        return partitions.first(where: lost.contains)
    }
}

extension RequestFailure {
    /// Returns the failure of a request that needs a lost partition.
    package static func loss(of partition: PartitionID) -> RequestFailure {
        .storage(
            "the keys of partition \(partition.index) were lost with removed members: bring them back with toystore "
                + "restore PLACE --as-writes '' if you have a backup or an archive, and then give up the rest with "
                + "toystore repair --accept-loss",
            outcome: .notApplied)
    }
}
