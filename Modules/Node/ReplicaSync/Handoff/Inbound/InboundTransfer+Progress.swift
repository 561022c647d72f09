import Ring
import StateMachines

extension InboundTransfer {
    /// The progress of this node towards holding all partitions that it owns.
    package struct Progress: Equatable, Sendable {
        /// The progress with one holder.
        package struct Source: Equatable, Sendable {
            /// The holder.
            package var node: NodeID
            /// The number of partitions that have not been read from it completely.
            package var partitionsLeft: Int
            /// The number of bytes merged from it.
            package var bytesDone: UInt64
            /// The approximate number of bytes that it will send, or `nil` if it is not known yet. Entries that
            /// another holder has sent, or will send, are not included.
            package var bytesLeft: UInt64?
        }

        /// The number of partitions received since this node last held everything that it owns.
        package var partitionsDone: Int
        /// That number, plus the partitions that are still needed.
        package var partitionsTotal: Int
        /// The number of needed partitions that bulk copies have brought. These bring a part of each partition at a
        /// time, so this is an estimate from their bytes.
        package var partitionsCopied: Int
        /// The number of partitions that were read but cannot be claimed, because the copies of too many holders are
        /// damaged.
        package var partitionsDamaged: Int
        /// The number of bytes merged from the listed sources.
        package var bytesDone: UInt64
        /// The number of bytes left, or 0 if it is not known yet.
        package var bytesLeft: UInt64
        /// The smoothed rate in bytes per second, or the average of the last transfer once it has ended.
        package var bytesPerSecond: Double
        /// The estimated time left, or `nil` if it is unknown.
        package var remaining: Duration?
        /// The holders from which data is pulled, sorted by ID.
        package var sources: [Source]
    }

    /// The current progress; O(partitions × sources).
    package var progress: Progress {
        let sources = pulls.sources
        let senders = expectedSenders
        let bytesPerPartition = sources.lazy.compactMap(\.bytesPerPartition).max()
        let list = sources.map { source in
            let partitionsLeft = senders.count { $0 == source.node }
            let toPull =
                partitionsLeft == 0
                ? 0 : bytesPerPartition.map { $0.multipliedReportingOverflow(by: UInt64(partitionsLeft)).0 }
            let toCopy: UInt64? = bulkCopies.running.first { $0.source == source.node }.map(\.bytesLeft) ?? 0
            return Progress.Source(
                node: source.node, partitionsLeft: source.wanted.count,
                bytesDone: context.meter.bytesMerged(from: source.node),
                bytesLeft: toPull.flatMap { pull in toCopy.map { pull &+ $0 } })
        }
        let bytesLeft = list.reduce(UInt64(0)) { sum, source in
            let (total, overflow) = sum.addingReportingOverflow(source.bytesLeft ?? 0)
            return overflow ? .max : total
        }
        let rate: Double = context.meter.rate.bytesPerSecond
        let seconds = rate > 0 ? Double(bytesLeft) / rate : .infinity
        let isKnown = list.allSatisfy { $0.bytesLeft != nil } && seconds < 1e9
        let damaged = claims.incomplete(of: needed).filtered { partition in
            sources.contains { $0.unsound.contains(partition) }
        }
        let beingCopied: [Double] = bulkCopies.running.map { Double($0.partitions.count) * $0.fractionMerged }
        let done: Int = context.meter.partitionsDone
        return Progress(
            partitionsDone: done, partitionsTotal: done + needed.count,
            partitionsCopied: bulkCopies.copied.count + Int(beingCopied.reduce(0, +)),
            partitionsDamaged: damaged.count,
            bytesDone: list.reduce(0) { $0 &+ $1.bytesDone }, bytesLeft: bytesLeft, bytesPerSecond: rate,
            remaining: isKnown && !needed.isEmpty ? .milliseconds(Int64(seconds * 1000)) : nil, sources: list)
    }

    /// For each partition of which no holder has sent everything, the one that probably will.
    private var expectedSenders: [NodeID] {
        let sources = pulls.sources
        var missing: PartitionSet = needed.subtracting(claims.claimed).subtracting(bulkCopies.copied)
        missing.subtract(bulkCopies.partitions)
        for source in sources {
            missing.subtract(source.done)
        }
        return missing.compactMap { partition in
            if let source = sources.first(where: { $0.pass.contains(partition) }) { return source.node }
            let candidates = sources.filter { $0.wanted.contains(partition) }
            return candidates.isEmpty ? nil : candidates[Int(partition.index) % candidates.count].node
        }
    }
}
