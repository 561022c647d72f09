import Ring
public import StateMachines

extension InboundTransfer {
    /// The progress of this node towards holding all partitions that it owns.
    public struct Progress: Equatable, Sendable {
        /// The progress with one holder.
        public struct Source: Equatable, Sendable {
            /// The holder.
            public var node: NodeID
            /// The number of partitions that have not been read from it completely.
            public var partitionsLeft: Int
            /// The number of bytes merged from it.
            public var bytesDone: UInt64
            /// The approximate number of bytes that it will send, or `nil` if it is not known yet. Entries that
            /// another holder has sent, or will send, are not included.
            public var bytesLeft: UInt64?
        }

        /// The number of partitions received since this node last held everything that it owns.
        public var partitionsDone: Int
        /// That number, plus the partitions that are still needed.
        public var partitionsTotal: Int
        /// The number of needed partitions that bulk copies have brought. These bring a part of each partition at a
        /// time, so this is an estimate from their bytes.
        public var partitionsCopied: Int
        /// The number of partitions that were read but cannot be claimed, because the copies of too many holders are
        /// damaged.
        public var partitionsDamaged: Int
        /// The number of bytes merged from the listed sources.
        public var bytesDone: UInt64
        /// The number of bytes left, or 0 if it is not known yet.
        public var bytesLeft: UInt64
        /// The smoothed rate in bytes per second, or the average of the last transfer once it has ended.
        public var bytesPerSecond: Double
        /// The estimated time left, or `nil` if it is unknown.
        public var remaining: Duration?
        /// The holders from which data is pulled, sorted by ID.
        public var sources: [Source]
    }

    /// The current progress; O(partitions × sources).
    public var progress: Progress {
        let senders = expectedSenders
        let bytesPerPartition = sources.lazy.compactMap(\.bytesPerPartition).max()
        let list = sources.map { source in
            let partitionsLeft = senders.count { $0 == source.node }
            let toPull =
                partitionsLeft == 0
                ? 0 : bytesPerPartition.map { $0.multipliedReportingOverflow(by: UInt64(partitionsLeft)).0 }
            let toCopy = source.bulk.map(\.bytesLeft) ?? 0
            return Progress.Source(
                node: source.node, partitionsLeft: source.wanted.count, bytesDone: source.bytesMerged,
                bytesLeft: toPull.flatMap { pull in toCopy.map { pull &+ $0 } })
        }
        let bytesLeft = list.reduce(UInt64(0)) { sum, source in
            let (total, overflow) = sum.addingReportingOverflow(source.bytesLeft ?? 0)
            return overflow ? .max : total
        }
        let rate = meter.bytesPerSecond
        let seconds = rate > 0 ? Double(bytesLeft) / rate : .infinity
        let isKnown = list.allSatisfy { $0.bytesLeft != nil } && seconds < 1e9
        let damaged = claims.incomplete(of: needed).filtered { partition in
            sources.contains { $0.unsound.contains(partition) }
        }
        let beingCopied = sources.compactMap(\.bulk).map {
            Double($0.partitions.count) * $0.fractionMerged
        }
        return Progress(
            partitionsDone: transferredCount, partitionsTotal: transferredCount + needed.count,
            partitionsCopied: bulkHistory.copied.count + Int(beingCopied.reduce(0, +)),
            partitionsDamaged: damaged.count,
            bytesDone: list.reduce(0) { $0 &+ $1.bytesDone }, bytesLeft: bytesLeft, bytesPerSecond: rate,
            remaining: isKnown && !needed.isEmpty ? .milliseconds(Int64(seconds * 1000)) : nil, sources: list)
    }

    /// Measures a transfer until the former owners have relinquished its partitions, because an operator waits as long.
    mutating func updateProgress(neededBefore: PartitionSet, _ view: TransferView, at now: Instant) {
        let received = neededBefore.subtracting(needed).intersection(view.held)
        transferredCount = needed.isEmpty ? 0 : transferredCount + received.count
        guard needed.isEmpty else { return meter.begin(at: now) }
        guard meter.isRunning else { return }
        let hasFormerOwners = view.owned.contains { partition in
            view.holders(of: partition).contains { view.isReachable($0) && !view.isOwner($0, of: partition) }
        }
        if hasFormerOwners { meter.count(0, at: now) } else { meter.end(at: now) }
    }

    /// For each partition of which no holder has sent everything, the one that probably will.
    private var expectedSenders: [NodeID] {
        var missing = needed.subtracting(claims.claimed).subtracting(bulkHistory.copied)
        for source in sources {
            if let bulk = source.bulk { missing.subtract(bulk.partitions) }
            missing.subtract(source.done)
        }
        return missing.compactMap { partition in
            if let source = sources.first(where: { $0.pass.contains(partition) }) { return source.node }
            let candidates = sources.filter { $0.wanted.contains(partition) }
            return candidates.isEmpty ? nil : candidates[Int(partition.index) % candidates.count].node
        }
    }
}
