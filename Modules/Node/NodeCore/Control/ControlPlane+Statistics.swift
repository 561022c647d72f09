import AntiEntropy
import Reaping
import ReplicaHandoff
import Ring
import StateMachines
public import Storage
public import WireFormat

extension ControlPlane {
    /// Returns the statistics that this node reports to others. `reader` reads its store. O(partitions × members).
    public func statistics(
        of reader: ObjectReader, for request: StatisticsRequest = StatisticsRequest(), at now: Instant
    ) -> NodeStatistics {
        let usage = reader.usage(of: 0...UInt64.max)
        let summaries = reader.summaries(in: view.ring.tokenSpace)
        var strays = 0
        for partition in outboundPartitions
        where !(view.ownIndex.map { view.ring.replicas(of: partition).isHolder($0) } ?? false) {
            strays += summaries[Int(partition.index)].records
        }
        let progress = inboundProgress
        let transfers = progress.sources.filter { $0.partitionsLeft > 0 }.prefix(NodeStatistics.transferLimit).map {
            TransferProgress(
                from: $0.node, to: own, partition: PartitionID(index: 0), bytes: $0.bytesDone,
                bytesTotal: $0.bytesDone &+ ($0.bytesLeft ?? 0),
                millisecondsLeft: progress.remaining.map { UInt64(max($0.nanoseconds / 1_000_000, 0)) })
        }
        var statistics = NodeStatistics(
            keys: UInt64(usage.records - usage.deleted), bytes: UInt64(usage.bytes),
            hintsPending: UInt64(reader.hintCount + strays), transfers: Array(transfers))
        statistics.damagedRecords = UInt64(reader.damagedRecords)
        statistics.tombstones = UInt64(usage.deleted)
        statistics.quarantinedKeys = UInt64(reader.quarantinedCount)
        statistics.partitionsCopied = UInt64(progress.partitionsCopied)
        // A rate of zero has not been measured yet.
        statistics.inboundRate = UInt64(exactly: progress.bytesPerSecond.rounded()).flatMap { $0 > 0 ? $0 : nil }
        let isLeaving = ownRecord?.effectiveState == .leaving
        statistics.partitionsToMove = UInt64(isLeaving ? partitionsAtDeparture : progress.partitionsTotal)
        if request.wantsPartitionSizes {
            statistics.partitionSizes = summaries.map { UInt64($0.bytes) }
        }
        if request.wantsRepair {
            statistics.repair = RepairSummary(self.transfers.repair, self.transfers.scrub, at: now)
            statistics.reaping = ReapSummary(
                self.transfers.reaper, self.transfers.generations, quarantinedKeys: reader.quarantinedCount)
        }
        return statistics
    }

    /// Returns the state of the damage in the store that `reader` reads, or `nil` if it has none.
    func damage(of reader: ObjectReader) -> DamageState? {
        DamageState(
            hasUnreadLog: reader.hasUnreadLog, mayLackRecords: reader.mayLackRecords,
            hasDamagedRecords: reader.damagedRecords > 0, failsToHandOver: !transfers.outbound.failedReads.isEmpty,
            repair: transfers.generations.isRevalidating ? .running : transfers.inbound.repair)
    }
}
